network: { id: hill, name: Hill Museums }
venues:
  - id: palace
    name: The Palace
    city: Sintra
    time_zone: Europe/Lisbon
    currency: EUR
    tax_basis_points: 0
    building_capacity: 500
    opening:
      - { dates: ["04-01..10-14"], from: "09:00", to: "20:00" }
      - { dates: ["10-15..03-31"], days: [tue, wed, thu, fri, sat, sun], from: "10:00", to: "17:00" }
    special_days:
      - { dates: ["12-24", "2026-12-28"], from: "10:00", to: "14:00" }
    closed: ["2026-12-01", "12-25", "fourth thu of nov", "easter-2"]
    products:
      - id: general
        name: Admission
        kind: timed
        slot_minutes: 60
        visit_minutes: 60
        capacity_per_slot: 50
        book_ahead_days: 150
        late_entry_minutes: 20
        price_rules:
          - { dates: ["12-01..02-29"], prices: { adult: 1200 } }
          - { dates: ["01-06"], prices: { adult: 1000, youth: 0 } }
          - { days: [sat], units: [adult], basis_points: 1000 }
          - { dates: ["first sun"], basis_points: -10000 }
        units:
          - { id: adult, type: ADULT, price: 2500 }
          - { id: youth, type: YOUTH, price: 200, min_price: 200 }
      - { id: show, name: Exhibition, kind: day, capacity_per_day: 50, dates: ["2026-11-24..2026-12-10"],
          units: [{ id: adult, type: ADULT, price: 500 }] }
      - { id: night, name: Night visit, kind: timed, slot_minutes: 90, visit_minutes: 90, capacity_per_slot: 50,
          opening: [{ days: [mon, fri], from: "20:00", to: "21:30" }], units: [{ id: adult, type: ADULT, price: 500 }] }
      - { id: tour, name: Tour, kind: guided, visit_minutes: 90, capacity_per_slot: 50,
          starts: [{ days: [fri], at: ["18:30", "11:00"] }], units: [{ id: adult, type: ADULT, price: 500 }] }
