{{- $resize := include "rotunda.resize" . | fromJson }}
{{- if $resize.enabled }}
{{- /*
An upgrade that keeps the count does not depend on the hook. `lookup` is empty in `helm template` and Argo CD, where the
hook always runs. A rollback runs the hooks as they were rendered for its target, so it always needs this one.
*/}}
{{- $replicas := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "rotunda.node" .) | dig "spec" "replicas" 0 }}
{{- $events := eq (int $replicas) (int .Values.nodes.count) | ternary "pre-rollback" "pre-upgrade,pre-rollback" }}
{{- if .Values.networkPolicy.enabled }}
# A hook itself, because the release's other policies are applied after the hooks.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "rotunda.name" . }}-prepare-resize
  labels: {{- include "rotunda.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: {{ $events }}
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    argocd.argoproj.io/hook: PreSync
    argocd.argoproj.io/sync-wave: "-1"
    argocd.argoproj.io/hook-delete-policy: BeforeHookCreation
spec: {{- include "rotunda.resizePolicy" . | nindent 2 }}
---
{{- end }}
# Lets the nodes above nodes.count leave while their pods still run. If they cannot, or if new nodes could not be added,
# the Job fails and Helm changes nothing. A failed Job is kept for its log.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "rotunda.name" . }}-prepare-resize
  labels:
    {{- include "rotunda.labels" . | nindent 4 }}
    app.kubernetes.io/component: resize
  annotations:
    helm.sh/hook: {{ $events }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    # Otherwise Helm reports only that the Job has failed, and not why.
    helm.sh/hook-output-log-policy: hook-failed
    argocd.argoproj.io/hook: PreSync
    argocd.argoproj.io/hook-delete-policy: BeforeHookCreation,HookSucceeded
spec:
  # The command itself retries what may succeed later.
  backoffLimit: 0
  # For a pod that never starts. Otherwise the command ends first, and says what it waited for.
  activeDeadlineSeconds: {{ add $resize.timeoutSeconds 300 }}
  template:
    {{- include "rotunda.resizePod" . | nindent 4 }}
      containers:
        {{- $arguments := append (include "rotunda.resizeArguments" . | fromJsonArray) "--prepare" }}
        {{- include "rotunda.resizeContainer" (list . "prepare" $arguments) | nindent 8 }}
{{- end }}
