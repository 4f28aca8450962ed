# Late evenings, free days, carers, a lower price at the door, and a ticket that includes a second house.
network: { id: grand-palace, name: Grand Palace, language: en }
venues:
  - id: grand-palace
    name: Grand Palace
    city: Paris
    time_zone: Europe/Paris
    currency: EUR
    tax_basis_points: 0
    building_capacity: 15000
    payment: required
    opening:
      - { days: [mon, thu, sat, sun], from: "09:00", to: "18:00" }
      - { days: [wed, fri], from: "09:00", to: "21:00" }
    special_days:
      - { dates: ["first sat"], from: "09:00", to: "21:45" }
      - { dates: ["12-24", "12-31"], days: [mon, wed, thu, fri, sat, sun], from: "09:00", to: "17:00" }
    closed: ["01-01", "05-01", "12-25"]
    products:
      - id: general
        name: Admission
        kind: timed
        slot_minutes: 30
        visit_minutes: 180
        capacity_per_slot: 1500
        last_entry_before_close_minutes: 60
        price_rules:
          - { name: At the door, channels: [counter], prices: { adult: 3000, eea: 2000, young: 3000 } }
          - { name: Young Friday, days: [fri], from: "18:00", units: [young], basis_points: -10000 }
          - { name: Free Saturday night, dates: ["first sat"], from: "18:00", basis_points: -10000 }
          - { name: National day, dates: ["07-14"], basis_points: -10000 }
        units:
          - { id: adult, type: ADULT, price: 3200, name: "Adult, outside the EEA" }
          - { id: eea, type: ADULT, price: 2200, id_required: true, name: "Adult, EEA resident" }
          - { id: young, type: YOUTH, price: 3200, max_age: 25, id_required: true, name: "Under 26, outside the EEA" }
          - { id: young-eea, type: YOUTH, price: 0, max_age: 25, id_required: true, name: "Under 26, EEA resident" }
          - { id: child, type: CHILD, price: 0, max_age: 17 }
          - { id: disabled, type: OTHER, price: 0, id_required: true, name: Disabled visitor }
          - { id: carer, type: OTHER, price: 0, max_per: { disabled: 1 }, name: Companion }
      - id: tour
        name: Guided tour, without admission
        kind: guided
        visit_minutes: 90
        capacity_per_slot: 25
        starts: [{ days: [mon, wed, thu, fri, sat, sun], at: ["11:00", "14:00"] }]
        units: [{ id: adult, type: ADULT, price: 1200 }]
  - id: painters-studio
    name: The Painter's Studio
    city: Paris
    time_zone: Europe/Paris
    currency: EUR
    tax_basis_points: 0
    building_capacity: 150
    payment: required
    opening: [{ days: [mon, wed, thu, fri, sat, sun], from: "09:30", to: "17:30" }]
    closed: ["01-01", "05-01", "12-25"]
    products:
      - id: general
        name: Admission
        kind: day
        capacity_per_day: 600
        units: [{ id: adult, type: ADULT, price: 900 }]
bundles:
  - id: palace-and-studio
    name: Palace and Studio
    currency: EUR
    within_days: 1
    legs: [{ venue: grand-palace, product: general }, { venue: painters-studio, product: general }]
    units:
      - { id: adult, price: 3200, legs: { grand-palace: adult, painters-studio: adult } }
      - { id: eea, price: 2200, legs: { grand-palace: eea, painters-studio: adult } }
  - id: palace-with-tour
    name: Admission with a guided tour
    currency: EUR
    within_days: 1
    legs: [{ venue: grand-palace, product: general }, { venue: grand-palace, product: tour }]
    units:
      - { id: adult, price: 4400, legs: { grand-palace: adult } }
      - { id: eea, price: 3400, legs: { grand-palace/general: eea, grand-palace/tour: adult } }
