# A science centre: residents pay only at weekends and in holidays, which also open the Mondays.
network: { id: discovery-dome, name: Discovery Dome, language: en }
venues:
  - id: discovery-dome
    name: Discovery Dome
    city: Singapore
    time_zone: Asia/Singapore
    currency: SGD
    tax_basis_points: 900
    building_capacity: 5000
    payment: required
    opening:
      - { days: [tue, wed, thu, fri, sat, sun], from: "10:00", to: "18:00" }
      - days: [mon]
        dates: &holidays ["2026-11-21..2026-12-31", "01-01", "2027-02-06..2027-02-08", "2027-03-13..2027-03-21", "easter-2"]
        from: "10:00"
        to: "18:00"
    goods:
      - { id: family-year, kind: pass, name: Family membership, price: 6500, pax: 5, days: 365, entries: once_per_day,
          valid_from: sale, products: [general] }
      - { id: car, name: Push car, price: 600 }
      - { id: member-car, name: Push car for members, price: 400, online: false }
    products:
      - id: general
        name: Admission
        kind: day
        capacity_per_day: 4000
        max_units_per_booking: 200
        price_rules:
          - { days: [sat, sun], prices: &peak { resident: 600, resident-child: 400, resident-senior: 400 } }
          - { dates: *holidays, prices: *peak }
        units:
          - { id: adult, type: ADULT, price: 1200 }
          - { id: child, type: CHILD, price: 800, min_age: 3, max_age: 12 }
          - { id: resident, type: ADULT, name: Resident, price: 0, id_required: true }
          - { id: resident-child, type: CHILD, name: Resident child, price: 0, min_age: 3, max_age: 12, id_required: true }
          - { id: resident-senior, type: SENIOR, name: Resident senior, price: 0, min_age: 60, id_required: true }
          - { id: pupil, type: STUDENT, name: Pupil in a local school group, price: 0, channels: [counter, phone] }
      - id: kids
        name: Children's gallery
        kind: timed
        starts:
          - { days: [tue, wed, thu, fri, sat, sun], at: ["10:00", "14:00"] }
          - { days: [mon], dates: *holidays, at: ["10:00", "14:00"] }
        slot_minutes: 180
        visit_minutes: 180
        capacity_per_slot: 100
        channels: [web]
        price_rules:
          - { days: [sat, sun], prices: { resident: 500, resident-child: 1000 } }
          - { dates: *holidays, prices: { resident: 500, resident-child: 1000 } }
        units:
          - { id: resident, type: ADULT, name: Resident, price: 200 }
          - { id: resident-child, type: CHILD, name: Resident child, price: 500, max_age: 8, description: From 18 months }
