# Tests of the alerts on processes: whether they run, which version, and how near they are to their limits.
# `promtool test rules` runs this file. Another test checks that each alert has a case in which it fires, and one in
# which it does not.
rule_files:
  - ../recording.yml
  - ../symptoms.yml

evaluation_interval: 15s

# The recording rules must be evaluated first. Otherwise the alerts would use the values of the previous evaluation.
group_eval_order: [rotunda-slo, rotunda-probes, rotunda-shards, rotunda-instances, rotunda-shards-alerts, rotunda-machines-alerts, rotunda-processes-alerts]

tests:
  - name: a node does not answer
    interval: 15s
    input_series:
      - series: 'up{job="rotunda-node",instance="n2"}'
        values: "1x8 0x40"
      - series: 'up{job="rotunda-node",instance="n1"}'
        values: "1x48"
    alert_rule_test:
      - eval_time: 8m
        alertname: ProcessDown
        exp_alerts:
          - exp_labels:
              instance: "n2"
              job: "rotunda-node"
              severity: "warning"
            exp_annotations:
              description: "Prometheus has not reached the process for a minute. The alerts on shards and errors say whether users are affected."
              runbook_url: "deploy/runbooks/ProcessDown.md"
              summary: "rotunda-node n2 does not answer"

  - name: "a pod does not answer: its name says more than its address"
    interval: 15s
    input_series:
      - series: 'up{job="rotunda-node",instance="10.2.0.7:7101",pod="tickets-rotunda-node-2"}'
        values: "0x40"
      - series: 'up{job="rotunda-node",instance="10.2.0.8:7101",pod="tickets-rotunda-node-1"}'
        values: "1x40"
    alert_rule_test:
      - eval_time: 8m
        alertname: ProcessDown
        exp_alerts:
          - exp_labels:
              instance: "10.2.0.7:7101"
              job: "rotunda-node"
              pod: "tickets-rotunda-node-2"
              severity: "warning"
            exp_annotations:
              description: "Prometheus has not reached the process for a minute. The alerts on shards and errors say whether users are affected."
              runbook_url: "deploy/runbooks/ProcessDown.md"
              summary: "rotunda-node tickets-rotunda-node-2 does not answer"

  - name: a restart
    interval: 15s
    input_series:
      - series: 'up{job="rotunda-node",instance="n2"}'
        values: "1x8 0 0 1x40"
    alert_rule_test:
      - eval_time: 8m
        alertname: ProcessDown
        exp_alerts: []

  - name: a process of another product
    interval: 15s
    input_series:
      - series: 'up{job="grafana",instance="g"}'
        values: "0x40"
    alert_rule_test:
      - eval_time: 8m
        alertname: ProcessDown
        exp_alerts: []

  - name: both routers are gone
    interval: 15s
    input_series:
      - series: 'up{job="rotunda-router",instance="r1"}'
        values: "1x8 0x40"
      - series: 'up{job="rotunda-router",instance="r2"}'
        values: "0x48"
      - series: 'up{job="rotunda-node",instance="n1"}'
        values: "1x48"
    alert_rule_test:
      - eval_time: 8m
        alertname: JobDown
        exp_alerts:
          - exp_labels:
              job: "rotunda-router"
              severity: "critical"
            exp_annotations:
              description: "Prometheus reaches none of them. Without any router or any node, nobody can buy. The alerts that use their metrics have no data."
              runbook_url: "deploy/runbooks/JobDown.md"
              summary: "No process of rotunda-router answers"

  - name: one of two routers is gone
    interval: 15s
    input_series:
      - series: 'up{job="rotunda-router",instance="r1"}'
        values: "1x48"
      - series: 'up{job="rotunda-router",instance="r2"}'
        values: "0x48"
    alert_rule_test:
      - eval_time: 8m
        alertname: JobDown
        exp_alerts: []

  - name: three starts in a quarter of an hour
    interval: 1m
    input_series:
      - series: 'process_start_time_seconds{job="rotunda-node",instance="n1"}'
        values: "100x5 400x3 600x3 800x10"
    alert_rule_test:
      - eval_time: 16m
        alertname: InstanceFlapping
        exp_alerts:
          - exp_labels:
              instance: "n1"
              job: "rotunda-node"
              severity: "warning"
            exp_annotations:
              description: "The process started 3 times in 15 minutes."
              runbook_url: "deploy/runbooks/InstanceFlapping.md"
              summary: "rotunda-node n1 restarts repeatedly"

  - name: "three crashes in a quarter of an hour, counted under systemd"
    interval: 1m
    input_series:
      - series: 'process_start_time_seconds{job="rotunda-node",instance="n1"}'
        values: "100x5 400x3 600x3 800x10"
      - series: 'rotunda_process_crashes_total{job="rotunda-node",instance="n1"}'
        values: "0x5 1x3 2x3 3x10"
    alert_rule_test:
      - eval_time: 16m
        alertname: InstanceFlapping
        exp_alerts:
          - exp_labels:
              instance: "n1"
              job: "rotunda-node"
              severity: "warning"
            exp_annotations:
              description: "The process started 3 times in 15 minutes."
              runbook_url: "deploy/runbooks/InstanceFlapping.md"
              summary: "rotunda-node n1 restarts repeatedly"

  - name: "somebody restarts it three times, after one crash"
    interval: 1m
    input_series:
      - series: 'process_start_time_seconds{job="rotunda-node",instance="n1"}'
        values: "100x5 400x3 600x3 800x10"
      - series: 'rotunda_process_crashes_total{job="rotunda-node",instance="n1"}'
        values: "0x5 1x20"
    alert_rule_test:
      - eval_time: 16m
        alertname: InstanceFlapping
        exp_alerts: []

  - name: one restart
    interval: 1m
    input_series:
      - series: 'process_start_time_seconds{job="rotunda-node",instance="n1"}'
        values: "100x8 600x12"
    alert_rule_test:
      - eval_time: 16m
        alertname: InstanceFlapping
        exp_alerts: []

  - name: an upgrade stands still
    interval: 5m
    input_series:
      - series: 'rotunda_build_info{job="rotunda-node",instance="n1",version="0.1.0",revision="a"}'
        values: "1x30"
      - series: 'rotunda_build_info{job="rotunda-node",instance="n2",version="0.2.0",revision="b"}'
        values: "1x30"
      - series: 'rotunda_build_info{job="rotunda-node",instance="n3",version="0.2.0",revision="b"}'
        values: "1x30"
    alert_rule_test:
      - eval_time: 2h
        alertname: VersionMismatch
        exp_alerts:
          - exp_labels:
              severity: "warning"
            exp_annotations:
              description: "2 versions run side by side: an upgrade was not finished. Processes with 0.1.0, revision a: 1. Processes with 0.2.0, revision b: 2."
              runbook_url: "deploy/runbooks/VersionMismatch.md"
              summary: "Two versions have been running for an hour"

  - name: an upgrade takes half an hour
    interval: 5m
    input_series:
      - series: 'rotunda_build_info{job="rotunda-node",instance="n1",version="0.1.0",revision="a"}'
        values: "1x6 stale"
      - series: 'rotunda_build_info{job="rotunda-node",instance="n2",version="0.2.0",revision="b"}'
        values: "_x2 1x30"
    alert_rule_test:
      - eval_time: 2h
        alertname: VersionMismatch
        exp_alerts: []

  - name: a router is nearly full
    interval: 15s
    input_series:
      - series: 'rotunda_router_inflight_requests{job="rotunda-router",instance="r1"}'
        values: "900x40"
      - series: 'rotunda_router_concurrency_limit{job="rotunda-router",instance="r1"}'
        values: "1000x40"
    alert_rule_test:
      - eval_time: 8m
        alertname: RouterNearLimit
        exp_alerts:
          - exp_labels:
              instance: "r1"
              job: "rotunda-router"
              severity: "warning"
            exp_annotations:
              description: "90% of the requests that may be in flight are. At 100 % the router refuses the next one."
              runbook_url: "deploy/runbooks/RouterNearLimit.md"
              summary: "Router r1 is near its limit of requests"

  - name: a router is half full
    interval: 15s
    input_series:
      - series: 'rotunda_router_inflight_requests{job="rotunda-router",instance="r1"}'
        values: "500x40"
      - series: 'rotunda_router_concurrency_limit{job="rotunda-router",instance="r1"}'
        values: "1000x40"
    alert_rule_test:
      - eval_time: 8m
        alertname: RouterNearLimit
        exp_alerts: []

  - name: a certificate that nobody has renewed
    interval: 15s
    input_series:
      # Tests begin at the Unix time 0. So the first certificate expires after 13 days, and the second after 400 days.
      # The third expires after 13 days until it is renewed, and then after 400 days.
      - series: 'rotunda_tls_certificate_not_after_timestamp_seconds{job="rotunda-node",instance="n1",certificate="own"}'
        values: "1123200x60"
      - series: 'rotunda_tls_certificate_not_after_timestamp_seconds{job="rotunda-node",instance="n1",certificate="authority"}'
        values: "34560000x60"
      - series: 'rotunda_tls_certificate_not_after_timestamp_seconds{job="rotunda-node",instance="n2",certificate="own"}'
        values: "1123200x20 34560000x40"
    alert_rule_test:
      - eval_time: 12m
        alertname: CertExpiry
        exp_alerts:
          - exp_labels:
              job: "rotunda-node"
              instance: "n1"
              certificate: "own"
              severity: "warning"
            exp_annotations:
              summary: "The certificate of rotunda-node n1 expires soon"
              description: "The certificate `own` expires in 12d 23h 48m 0s and has not been renewed."
              runbook_url: "deploy/runbooks/CertExpiry.md"

  - name: a certificate that is about to expire
    interval: 15s
    input_series:
      - series: 'rotunda_tls_certificate_not_after_timestamp_seconds{job="rotunda-router",instance="r1",certificate="door"}'
        values: "172800x60"
    alert_rule_test:
      - eval_time: 12m
        alertname: CertExpiry
        exp_alerts:
          - exp_labels:
              job: "rotunda-router"
              instance: "r1"
              certificate: "door"
              severity: "warning"
            exp_annotations:
              summary: "The certificate of rotunda-router r1 expires soon"
              description: "The certificate `door` expires in 1d 23h 48m 0s and has not been renewed."
              runbook_url: "deploy/runbooks/CertExpiry.md"
          - exp_labels:
              job: "rotunda-router"
              instance: "r1"
              certificate: "door"
              severity: "critical"
            exp_annotations:
              summary: "The certificate of rotunda-router r1 is about to expire"
              description: "The certificate `door` expires in 1d 23h 48m 0s. After that, nobody can open a connection to the process."
              runbook_url: "deploy/runbooks/CertExpiry.md"

  - name: certificates that are valid for months
    interval: 15s
    input_series:
      - series: 'rotunda_tls_certificate_not_after_timestamp_seconds{job="rotunda-node",instance="n1",certificate="own"}'
        values: "2592000x60"
    alert_rule_test:
      - eval_time: 12m
        alertname: CertExpiry
        exp_alerts: []

  - name: a payment provider refuses for twenty minutes, then an order goes on
    interval: 1m
    input_series:
      - series: 'rotunda_order_stuck_seconds{job="rotunda-router",instance="r1"}'
        values: "0 0 60+60x19 0x10"
      - series: 'rotunda_order_stuck_seconds{job="rotunda-router",instance="r2"}'
        values: "0x40"
    alert_rule_test:
      - eval_time: 10m
        alertname: OrdersStuck
        exp_alerts: []
      - eval_time: 15m
        alertname: OrdersStuck
        exp_alerts:
          - exp_labels:
              job: "rotunda-router"
              severity: "warning"
            exp_annotations:
              description: "An order has made no progress for 14m 0s, although the routers of rotunda-router try repeatedly. Its buyer may have paid."
              runbook_url: "deploy/runbooks/OrdersStuck.md"
              summary: "Paid orders wait for tickets or refunds"
      - eval_time: 25m
        alertname: OrdersStuck
        exp_alerts: []

  - name: a small museum loses its only two buyers, and a large account all buyers of one currency
    interval: 1m
    input_series:
      - series: 'rotunda_payment_calls_total{job="rotunda-router",instance="r1",provider="small",call="create",outcome="ok"}'
        values: "0x90"
      - series: 'rotunda_payment_calls_total{job="rotunda-router",instance="r1",provider="small",call="create",outcome="refused"}'
        values: "0x35 1x5 2x48"
      - series: 'rotunda_payment_calls_total{job="rotunda-router",instance="r1",provider="large",call="create",outcome="ok"}'
        values: "0+8x45 368+8x44"
      - series: 'rotunda_payment_calls_total{job="rotunda-router",instance="r1",provider="large",call="create",outcome="wrong_setting"}'
        values: "0+2x45 90x44"
    alert_rule_test:
      - eval_time: 40m
        alertname: PaymentsRefused
        exp_alerts:
          - exp_labels:
              job: "rotunda-router"
              provider: "large"
              severity: "critical"
            exp_annotations:
              description: "It has refused 20% of the new payments of rotunda-router in the last half hour. These buyers cannot pay."
              runbook_url: "deploy/runbooks/PaymentsRefused.md"
              summary: "Payment provider large refuses new payments"
      - eval_time: 45m
        alertname: PaymentsRefused
        exp_alerts:
          - exp_labels:
              job: "rotunda-router"
              provider: "large"
              severity: "critical"
            exp_annotations:
              description: "It has refused 20% of the new payments of rotunda-router in the last half hour. These buyers cannot pay."
              runbook_url: "deploy/runbooks/PaymentsRefused.md"
              summary: "Payment provider large refuses new payments"
          - exp_labels:
              job: "rotunda-router"
              provider: "small"
              severity: "critical"
            exp_annotations:
              description: "It has refused 100% of the new payments of rotunda-router in the last half hour. These buyers cannot pay."
              runbook_url: "deploy/runbooks/PaymentsRefused.md"
              summary: "Payment provider small refuses new payments"
      - eval_time: 80m
        alertname: PaymentsRefused
        exp_alerts: []

  - name: rare refusals, small amounts and refused refunds do not stop the sales
    interval: 1m
    input_series:
      - series: 'rotunda_payment_calls_total{job="rotunda-router",instance="r1",provider="large",call="create",outcome="ok"}'
        values: "0+50x60"
      - series: 'rotunda_payment_calls_total{job="rotunda-router",instance="r1",provider="large",call="create",outcome="refused"}'
        values: "0+1x60"
      - series: 'rotunda_payment_calls_total{job="rotunda-router",instance="r1",provider="large",call="create",outcome="unpayable"}'
        values: "0+50x60"
      - series: 'rotunda_payment_calls_total{job="rotunda-router",instance="r1",provider="large",call="refund",outcome="refused"}'
        values: "0+50x60"
    alert_rule_test:
      - eval_time: 45m
        alertname: PaymentsRefused
        exp_alerts: []
