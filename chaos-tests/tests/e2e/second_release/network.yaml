# Two venues with sellers, and a bundle of both. They have few slots, because the repository contains the data of a
# cluster with them, and many places, because the test of upgrades sells them for minutes.
network: { id: harbour, name: Harbour Museums, language: en, hold_minutes: 60, max_units_per_booking: 20 }
venues:
  - id: lisbon-quay
    name: Museum of the Quay
    city: Lisbon
    address: Cais 1, 1200-450 Lisboa
    theme: { colour: "#0f5a78", pattern: tides }
    time_zone: Europe/Lisbon
    currency: EUR
    tax_basis_points: 600
    building_capacity: 90000
    opening:
      - { days: [mon, tue, wed, thu, fri, sat, sun], from: "10:00", to: "16:00" }
    seller:
      name: Fundação do Cais
      address: "Cais 1\n1200-450 Lisboa"
      tax_id: PT 500 000 000
      series: QUAY
    goods:
      - { id: audio-guide, name: Audio guide, price: 400, tax_basis_points: 2300 }
      - { id: donation, kind: donation, name: Donation, suggested: [200, 500] }
      - { id: gift-card, kind: gift_card, name: Gift card, min_amount: 1000, max_amount: 25000, valid_months: 36 }
    products:
      - id: general
        name: General admission
        kind: timed
        slot_minutes: 120
        visit_minutes: 120
        capacity_per_slot: 20000
        book_ahead_days: 3
        early_entry_minutes: 120
        price_rules:
          - { name: Afternoon, from: "14:00", to: "16:00", basis_points: -2000 }
        units:
          - { id: adult, type: ADULT, price: 1400 }
          - { id: child, type: CHILD, price: 0, accompanied_by: [adult] }
  - id: hamburg-crane
    name: The Old Crane
    city: Hamburg
    time_zone: Europe/Berlin
    currency: EUR
    tax_basis_points: 700
    building_capacity: 90000
    opening:
      - { days: [mon, tue, wed, thu, fri, sat, sun], from: "10:00", to: "16:00" }
    seller:
      name: Stiftung Alter Kran
      address: "Kaistraße 4\n20457 Hamburg"
      tax_id: DE123456789
      series: CRANE
      accounts: { sales_700: "4300", cash: "1600" }
    products:
      - id: general
        name: General admission
        kind: timed
        slot_minutes: 180
        visit_minutes: 180
        capacity_per_slot: 20000
        book_ahead_days: 3
        units:
          - { id: adult, type: ADULT, price: 900 }
bundles:
  - id: harbour-pass
    name: Harbour Pass
    legs:
      - { venue: lisbon-quay, product: general }
      - { venue: hamburg-crane, product: general }
    units:
      - { id: adult, legs: { lisbon-quay: adult, hamburg-crane: adult }, price: 1900 }
    currency: EUR
