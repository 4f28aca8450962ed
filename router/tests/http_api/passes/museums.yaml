# Three museums. `south` is nine hours ahead of the others, open until 02:00, and has room for two.
network: { id: city, name: City Museums, language: en, hold_minutes: 10, max_units_per_booking: 20 }
venues:
  - id: north
    name: North Museum
    city: Lisbon
    time_zone: Europe/Lisbon
    currency: EUR
    tax_basis_points: 600
    building_capacity: 900
    opening: &daily [{ days: [mon, tue, wed, thu, fri, sat, sun], from: "09:00", to: "18:00" }]
    goods:
      - { id: three-days, kind: pass, name: Three-day pass, price: 3200, venues: [north, south], days: 3,
          use_within_days: 10, translations: { de: { name: Dreitagespass } } }
      - { id: daily, kind: pass, name: Daily pass, price: 4000, venues: [north, south], days: 3, entries: once_per_day }
      - { id: week, kind: pass, name: Week, price: 900, days: 7, valid_from: sale, products: [general, show] }
      - { id: undated, kind: pass, name: Undated ticket, price: 1400 }
    products:
      - { id: general, name: Collection, kind: timed, slot_minutes: 60, visit_minutes: 60, capacity_per_slot: 2,
          units: &units [{ id: adult, type: ADULT, price: 800 }],
          doors: [{ id: grounds, name: Grounds }, { id: palace, name: Palace }] }
      - &show { id: show, name: Show, kind: timed, slot_minutes: 60, visit_minutes: 60, capacity_per_slot: 2, units: *units }
      - { id: tower, name: Tower, kind: timed, slot_minutes: 60, visit_minutes: 60, capacity_per_slot: 2, units: *units }
  - id: south
    name: South Museum
    city: Tokyo
    time_zone: Asia/Tokyo
    currency: JPY
    tax_basis_points: 600
    building_capacity: 2
    exits_scanned: true
    opening: [{ days: [mon, tue, wed, thu, fri, sat, sun], from: "06:00", to: "02:00" }]
    products: [*show]
  - id: east
    name: East Museum
    city: Lisbon
    time_zone: Europe/Lisbon
    currency: EUR
    tax_basis_points: 600
    building_capacity: 900
    opening: *daily
    products: [*show]
