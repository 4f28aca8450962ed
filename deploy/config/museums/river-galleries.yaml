# Prices by season, a free Sunday that cannot be booked, a reservation fee, no refunds, and passes.
network: { id: river-galleries, name: River Galleries, language: en }
venues:
  - id: river-gallery
    name: River Gallery
    city: Florence
    time_zone: Europe/Rome
    currency: EUR
    tax_basis_points: 0
    building_capacity: 900
    payment: required
    opening: [{ days: [tue, wed, thu, fri, sat, sun], from: "08:15", to: "18:30" }]
    special_days: [{ dates: ["2026-12-28"], from: "08:15", to: "18:30" }]
    closed: ["01-01", "12-25"]
    refund: never
    change: never
    goods:
      - { id: five-days, kind: pass, name: Five-day pass, price: 3800, days: 5, dates: ["03-01..11-30"],
          venues: &all [river-gallery, ducal-palace, ducal-gardens] }
      - { id: annual, kind: pass, name: Annual pass, price: 7000, days: 365, valid_from: sale, entries: once_per_day,
          venues: *all }
    products:
      - id: general
        name: Admission
        kind: timed
        slot_minutes: 15
        visit_minutes: 120
        capacity_per_slot: 100
        last_entry_before_close_minutes: 60
        closed: ["first sun"]
        fees: [{ id: reservation, name: Reservation, amount: 400, channels: [web, phone], also_free: true }]
        price_rules:
          - { name: Early, to: "09:00", prices: { adult: 1900 } }
          - { name: Winter, dates: ["12-01..02-29"], prices: { adult: 1200 } }
        units:
          - { id: adult, type: ADULT, price: 2500 }
          - { id: child, type: CHILD, price: 0, max_age: 17 }
      - &free-sunday
        id: free-sunday
        name: Free Sunday
        kind: day
        capacity_per_day: 8000
        last_entry_before_close_minutes: 60
        dates: ["first sun"]
        channels: [counter]
        units: [{ id: visitor, type: ADULT, price: 0 }]
  - id: ducal-palace
    name: Ducal Palace
    city: Florence
    time_zone: Europe/Rome
    currency: EUR
    tax_basis_points: 0
    building_capacity: 900
    payment: required
    opening: [{ days: [tue, wed, thu, fri, sat, sun], from: "08:15", to: "18:30" }]
    closed: ["01-01", "12-25"]
    refund: never
    change: never
    products:
      - id: general
        name: Admission
        kind: timed
        slot_minutes: 15
        visit_minutes: 120
        capacity_per_slot: 100
        last_entry_before_close_minutes: 60
        closed: ["first sun"]
        fees: [{ id: reservation, name: Reservation, amount: 400, channels: [web, phone], also_free: true }]
        price_rules:
          - { name: Winter, dates: ["12-01..02-29"], prices: { adult: 1000 } }
        units:
          - { id: adult, type: ADULT, price: 1600 }
          - { id: child, type: CHILD, price: 0, max_age: 17 }
      - *free-sunday
  - id: ducal-gardens
    name: Ducal Gardens
    city: Florence
    time_zone: Europe/Rome
    currency: EUR
    tax_basis_points: 0
    building_capacity: 900
    payment: required
    opening: [{ days: [tue, wed, thu, fri, sat, sun], from: "08:15", to: "18:30" }]
    closed: ["01-01", "12-25"]
    refund: never
    change: never
    goods:
      - { id: annual, kind: pass, name: Annual garden pass, price: 2500, days: 365, entries: once_per_day }
    products:
      - id: general
        name: Admission
        kind: timed
        slot_minutes: 15
        visit_minutes: 120
        capacity_per_slot: 100
        last_entry_before_close_minutes: 60
        closed: ["first sun"]
        fees: [{ id: reservation, name: Reservation, amount: 400, channels: [web, phone], also_free: true }]
        price_rules:
          - { name: Winter, dates: ["12-01..02-29"], prices: { adult: 600 } }
        units:
          - { id: adult, type: ADULT, price: 1000 }
          - { id: child, type: CHILD, price: 0, max_age: 17 }
      - *free-sunday
bundles:
  - id: ducal-summer
    name: Palace and Gardens in summer
    currency: EUR
    dates: ["03-01..11-30"]
    within_days: 1
    legs: [{ venue: ducal-palace, product: general }, { venue: ducal-gardens, product: general }]
    units: [{ id: adult, price: 2200, legs: { ducal-palace: adult, ducal-gardens: adult } }]
  - id: ducal-winter
    name: Palace and Gardens in winter
    currency: EUR
    dates: ["12-01..02-29"]
    within_days: 1
    legs: [{ venue: ducal-palace, product: general }, { venue: ducal-gardens, product: general }]
    units: [{ id: adult, price: 1400, legs: { ducal-palace: adult, ducal-gardens: adult } }]
