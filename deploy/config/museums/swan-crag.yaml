# A castle seen only by tour: two languages, a fee also for free tickets, and passes.
network: { id: swan-crag, name: Swan Crag Castle, language: en }
venues:
  - id: swan-crag
    name: Swan Crag Castle
    city: Schwangau
    time_zone: Europe/Berlin
    currency: EUR
    tax_basis_points: 0
    building_capacity: 5000
    payment: required
    opening:
      - { dates: &summer ["04-01..10-15"], from: "09:00", to: "18:00" }
      - { dates: &winter ["10-16..03-31"], from: "10:00", to: "16:00" }
    closed: ["12-24", "12-25", "12-31", "01-01"]
    goods:
      - { id: fortnight, kind: pass, name: 14-day ticket, price: 3500, days: 14, entries: once_per_day, id_required: true }
      - { id: annual, kind: pass, name: Annual ticket, price: 5000, days: 365, entries: once_per_day, id_required: true }
      - { id: family, kind: pass, name: Annual family ticket, price: 8500, pax: 5, days: 365, entries: once_per_day }
    products:
      - &tour
        id: german
        name: Tour in German
        kind: guided
        starts:
          - { dates: *summer, at: ["09:00", "10:00", "11:00", "12:00", "13:00", "14:00", "15:00", "16:00", "17:00", "18:00"] }
          - { dates: *winter, at: ["10:00", "11:00", "12:00", "13:00", "14:00", "15:00", "16:00"] }
        entry_closes_minutes_before: 0
        visit_minutes: 35
        capacity_per_slot: 45
        max_units_per_booking: 45
        keep: { counter: 10 }
        min_notice_hours: 43       # 15:00 two days before, for the tour at 10:00
        fees: [{ id: service, name: Service fee, amount: 180, channels: [web], also_free: true }]
        price_rules:               # the second takes half of a group's fee off the price
          - { min_quantity: 15, prices: { adult: 1400, reduced: 1400 } }
          - { min_quantity: 15, channels: [web], prices: { adult: 1310, reduced: 1310 } }
        units:
          - { id: adult, type: ADULT, price: 1500 }
          - { id: reduced, type: SENIOR, price: 1400, id_required: true }
          - { id: child, type: CHILD, price: 0, max_age: 17 }
          - { id: holder, type: OTHER, name: Pass holder, price: 0, id_required: true }
      - <<: *tour
        id: english
        name: Tour in English
        kind: guided
        starts:
          - { dates: *summer, at: ["09:30", "11:30", "13:30", "15:30", "17:30"] }
          - { dates: *winter, at: ["11:30", "13:30", "15:30"] }
