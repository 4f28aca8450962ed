# Museums for the tests of names and questions. `garden` asks nothing.
network: { id: hill, name: Hill Museums, language: en, hold_minutes: 10, max_units_per_booking: 200 }
venues:
  - id: palace
    name: Palace
    city: Lisbon
    time_zone: UTC
    currency: EUR
    tax_basis_points: 600
    building_capacity: 900
    opening: &daily [{ days: [mon, tue, wed, thu, fri, sat, sun], from: "09:00", to: "18:00" }]
    products:
      - { id: garden, name: Garden, kind: timed, slot_minutes: 60, visit_minutes: 60, capacity_per_slot: 200,
          units: &units [{ id: adult, type: ADULT, price: 1000 }, { id: child, type: CHILD, price: 0 }] }
      - id: halls
        name: Halls
        kind: timed
        slot_minutes: 60
        visit_minutes: 60
        capacity_per_slot: 200
        units: *units
        names: each
        questions:
          - { id: gift-aid, label: Gift Aid, kind: yes_no, required: true }
          - { id: needs, label: Access needs, per: ticket }
          - { id: lunch, label: Lunch, kind: choice, per: ticket, options: [Fish, Soup], show_at_gate: true,
              translations: { de: { label: Mittagessen, options: [Fisch, Suppe] } } }
  - id: studio
    name: Studio
    city: Lisbon
    time_zone: UTC
    currency: EUR
    tax_basis_points: 600
    building_capacity: 900
    opening: *daily
    products:
      - { id: rooms, name: Rooms, kind: timed, slot_minutes: 60, visit_minutes: 60, capacity_per_slot: 200,
          units: *units, names: buyer }
