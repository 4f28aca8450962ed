# Summer and winter, night visits, tickets with names, and one ticket for two doors.
network: { id: red-fortress, name: Red Fortress, language: en }
venues:
  - id: red-fortress
    name: Red Fortress
    city: Granada
    time_zone: Europe/Madrid
    currency: EUR
    tax_basis_points: 0
    building_capacity: 8000
    payment: required
    opening:
      - { dates: ["04-01..10-14"], from: "08:30", to: "20:00" }
      - { dates: ["10-15..03-31"], from: "08:30", to: "18:00" }
    closed: ["01-01", "12-25"]
    refund: never
    change: never
    products:
      - id: general
        name: Grounds and palaces
        kind: timed
        slot_minutes: 30
        visit_minutes: 180
        capacity_per_slot: 300
        last_entry_before_close_minutes: 60
        early_entry_minutes: 0
        doors:
          - { id: grounds, name: Grounds, valid: day }
          - { id: palaces, name: Palaces, valid: slot }
        names: each
        units:
          - { id: adult, type: ADULT, price: 2100, id_required: true }
          - { id: reduced, type: OTHER, price: 1400, id_required: true, name: Reduced }
          - { id: child, type: CHILD, price: 0, max_age: 11 }
      - id: gardens
        name: Gardens
        kind: day
        capacity_per_day: 2000
        names: each
        units:
          - { id: adult, type: ADULT, price: 1200, id_required: true }
          - { id: child, type: CHILD, price: 0, max_age: 11 }
      - id: night
        name: Palaces at night
        kind: timed
        slot_minutes: 90
        visit_minutes: 90
        capacity_per_slot: 300
        opening:
          - { dates: ["04-01..10-14"], days: [tue, wed, thu, fri, sat], from: "22:00", to: "23:30" }
          - { dates: ["10-15..03-31"], days: [fri, sat], from: "20:00", to: "21:30" }
        doors: [{ id: palaces, name: Palaces }]
        names: each
        units:
          - { id: adult, type: ADULT, price: 1200, id_required: true }
          - { id: child, type: CHILD, price: 0, max_age: 11 }
bundles:
  - id: night-and-day
    name: Palaces at night, gardens by day
    currency: EUR
    within_days: 2
    legs: [{ venue: red-fortress, product: night }, { venue: red-fortress, product: gardens }]
    units:
      - { id: adult, price: 2100, legs: { red-fortress: adult } }
      - { id: child, price: 0, legs: { red-fortress: child } }
