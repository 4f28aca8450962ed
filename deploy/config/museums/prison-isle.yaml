# An island by ferry: a passenger list, prices for citizens, and gates that close before the departure.
network: { id: prison-isle, name: Prison Isle, language: en }
venues:
  - id: prison-isle
    name: Prison Isle
    city: Cape Town
    time_zone: Africa/Johannesburg
    currency: ZAR
    tax_basis_points: 1500
    building_capacity: 5000
    payment: required
    opening: [{ days: &daily [mon, tue, wed, thu, fri, sat, sun], from: "08:00", to: "19:00" }]
    refund: never
    change: { until_hours_before: 48, fee: 5000 }
    products:
      - id: ferry
        name: Ferry and tour
        kind: guided
        starts: [{ days: *daily, at: ["09:00", "10:00", "11:00", "13:00", "14:00", "15:00"] }]
        entry_closes_minutes_before: 10
        early_entry_minutes: 60
        visit_minutes: 240
        capacity_per_slot: 200
        names: each
        questions:
          - { id: phone, label: Phone number, per: ticket, required: true }
          - { id: emergency, label: Name and phone of an emergency contact, per: ticket, required: true }
        price_rules:
          - { dates: ["2026-12-16..2027-01-15"], days: [mon, tue, wed, thu, fri], units: [citizen], basis_points: -2500 }
        units:
          - { id: adult, type: ADULT, price: 55000, id_required: true }
          - { id: child, type: CHILD, price: 30000, min_age: 2, max_age: 18, id_required: true }
          - { id: citizen, type: ADULT, name: Citizen, price: 38000, id_required: true }
          - { id: citizen-child, type: CHILD, name: Young citizen, price: 20000, min_age: 2, max_age: 18, id_required: true }
          - { id: infant, type: INFANT, price: 0, max_age: 1, accompanied_by: [adult, citizen] }
