# Two museums of `museums.yaml` with fees and special tickets. `$FEE` is the booking fee at `harbour`.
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
    goods: [{ id: book, name: Book, price: 2500 }]
    products:
      - id: general
        name: General admission
        kind: timed
        slot_minutes: 60
        visit_minutes: 60
        capacity_per_slot: 20
        fees: [{ id: booking, name: Booking fee, amount: $FEE, channels: [web] }]
        price_rules:
          - { channels: [counter], prices: { adult: 1500 } }
          - { channels: [phone], basis_points: -10000 }
          - { min_quantity: 5, prices: { adult: 1000 } }
          - { from: "16:00", to: "18:00", prices: { wish: 900 } }
        units:
          - { id: adult, type: ADULT, price: 1400, min_price: 900 }
          - { id: child, type: CHILD, price: 0, accompanied_by: [adult] }
          - { id: family, type: FAMILY, price: 3000, pax: 3, max_pax: 5 }
          - { id: pupil, type: STUDENT, price: 700 }
          - { id: carer, type: OTHER, price: 0, max_per: { pupil: 0.1, adult: 0.5 } }
          - { id: wish, type: OTHER, price: 500, suggested_price: 3000 }
  - id: lighthouse
    name: Lighthouse
    city: Lisbon
    time_zone: Europe/Lisbon
    currency: EUR
    tax_basis_points: 600
    building_capacity: 900
    payment: required
    opening: *daily
    products:
      - id: general
        name: Tower
        kind: timed
        slot_minutes: 60
        visit_minutes: 60
        capacity_per_slot: 20
        fees: [{ id: service, name: Service, amount: 106, per: order, also_free: true }]
        units:
          - { id: adult, type: ADULT, price: 800 }
          - { id: child, type: CHILD, price: 0 }
          - { id: family, type: FAMILY, price: 2000, pax: 3, max_pax: 4 }
bundles:
  - id: coast-pass
    name: Coast Pass
    currency: EUR
    legs: [{ venue: harbour, product: general }, { venue: lighthouse, product: general }]
    units:
      - { id: adult, legs: { harbour: adult, lighthouse: adult }, price: 1900 }
      - { id: family, legs: { harbour: family, lighthouse: family }, price: 4000 }
