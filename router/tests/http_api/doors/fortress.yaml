network: { id: hill, name: Hill Museums, language: en }
venues:
  - id: fortress
    name: The Fortress
    city: Sintra
    time_zone: Europe/Lisbon
    currency: EUR
    tax_basis_points: 0
    building_capacity: 50
    exits_scanned: true
    opening: [{ days: [mon, tue, wed, thu, fri, sat, sun], from: "09:00", to: "01:00" }]
    products:
      - { id: general, name: Admission, kind: timed, slot_minutes: 30, visit_minutes: 30, capacity_per_slot: 9,
          doors: [{ id: grounds, valid: day }, { id: palaces, name: Palaces, translations: { de: { name: Paläste } } }],
          units: [{ id: adult, type: ADULT, price: 2000 }, { id: child, type: CHILD, price: 400 }] }
      - { id: gardens, name: Gardens, kind: timed, slot_minutes: 30, visit_minutes: 30, capacity_per_slot: 9,
          units: [{ id: adult, type: ADULT, price: 1200 }] }
      - { id: night, name: Night visit, kind: timed, slot_minutes: 60, visit_minutes: 60, capacity_per_slot: 2,
          units: [{ id: adult, type: ADULT, price: 1000 }, { id: young, type: CHILD, price: 200 }] }
bundles:
  - id: night-and-day
    name: Night and day
    currency: EUR
    within_days: 2
    dates: ["12-01..12-10"]
    legs: [{ venue: fortress, product: night }, { venue: fortress, product: general }]
    units:
      - { id: adult, legs: { fortress/night: adult, fortress/general: adult }, price: 2100 }
      - { id: child, legs: { fortress/night: young, fortress/general: child }, price: 300 }
