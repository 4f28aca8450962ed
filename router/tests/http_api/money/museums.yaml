# Small museums for the tests of money. `$ADULT` is the price of an adult at `harbour`.
network: { id: coast, name: Coast Museums, hold_minutes: 10, max_units_per_booking: 20 }
venues:
  - id: harbour
    name: Harbour Museum
    city: Lisbon
    time_zone: Europe/Lisbon
    currency: EUR
    tax_basis_points: 600
    building_capacity: 900
    payment: required
    opening: &daily [{ days: [mon, tue, wed, thu, fri, sat, sun], from: "09:00", to: "18:00" }]
    seller: { name: Harbour Foundation, address: "Quay 1\nLisbon", tax_id: PT 1, series: HAR }
    goods:
      - { id: book, name: Book, price: 2500 }
      - &card { id: gift-card, kind: gift_card, name: Gift card, min_amount: 1000, max_amount: 25000, valid_months: 36 }
    products:
      - id: general
        name: General admission
        kind: timed
        slot_minutes: 60
        visit_minutes: 60
        capacity_per_slot: 20
        units:
          - { id: adult, type: ADULT, price: $ADULT }
          - { id: student, type: STUDENT, price: 1370 }
          - { id: child, type: CHILD, price: 0 }
  - id: lighthouse
    name: Lighthouse
    city: Lisbon
    time_zone: Europe/Lisbon
    currency: EUR
    tax_basis_points: 600
    building_capacity: 900
    payment: required
    opening: *daily
    seller: { name: Lighthouse Foundation, address: "Cape 1\nLisbon", tax_id: PT 2, series: LIG }
    products:
      - { id: general, name: Tower, kind: timed, slot_minutes: 60, visit_minutes: 60, capacity_per_slot: 20,
          units: [{ id: adult, type: ADULT, price: 800 }, { id: child, type: CHILD, price: 400 }] }
  - id: dhow
    name: Dhow Yard
    city: Kuwait City
    time_zone: UTC
    currency: KWD
    tax_basis_points: 0
    building_capacity: 900
    payment: required
    opening: *daily
    goods: [{ id: donation, kind: donation, name: Donation }]
    products:
      - { id: general, name: Yard, kind: timed, slot_minutes: 60, visit_minutes: 60, capacity_per_slot: 20,
          price_rules: [{ from: "16:00", to: "18:00", basis_points: -1500 }],
          units: [{ id: adult, type: ADULT, price: 2750 }, { id: child, type: CHILD, price: 1250 }] }
  - id: lake
    name: Lake Museum
    city: Zurich
    time_zone: UTC
    currency: CHF
    tax_basis_points: 260
    building_capacity: 900
    opening: *daily
    products:
      - { id: general, name: Rooms, kind: timed, slot_minutes: 60, visit_minutes: 60, capacity_per_slot: 20,
          units: [{ id: adult, type: ADULT, price: 1250 }] }
  - id: island
    name: Island Museum
    city: Waitangi
    time_zone: Pacific/Chatham
    currency: NZD
    tax_basis_points: 1500
    building_capacity: 900
    opening: *daily
    goods: [*card]
    products:
      - { id: general, name: Rooms, kind: timed, slot_minutes: 60, visit_minutes: 60, capacity_per_slot: 20,
          units: [{ id: adult, type: ADULT, price: 1000 }] }
bundles:
  - id: coast-pass
    name: Coast Pass
    currency: EUR
    legs: [{ venue: harbour, product: general }, { venue: lighthouse, product: general }]
    units:
      - { id: adult, legs: { harbour: adult, lighthouse: adult }, price: 1900 }
      - { id: child, legs: { harbour: child, lighthouse: child }, price: 300 }
