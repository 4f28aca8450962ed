# An open-air museum: Christmas Eve, Midsummer, and New Year's Eve by day and by night.
network: { id: farmstead-hill, name: Farmstead Hill, language: en }
venues:
  - id: farmstead-hill
    name: Farmstead Hill
    city: Stockholm
    time_zone: Europe/Stockholm
    currency: SEK
    tax_basis_points: 600
    building_capacity: 5000
    payment: required
    refund: never
    change: never
    opening:
      - { dates: ["10-01..04-30"], from: "10:00", to: "16:00" }
      - { dates: ["05-01..09-30"], from: "10:00", to: "18:00" }
    special_days:
      - { dates: ["12-24"], from: "10:00", to: "14:00" }
      - { dates: &midsummer ["2027-06-25..2027-06-27", "2028-06-23..2028-06-25"], from: "10:00", to: "22:00" }
    goods:
      - { id: annual, kind: pass, name: Annual pass, price: 39500, days: 365, entries: once_per_day, valid_from: sale,
          products: [day, midsummer, new-year] }
      - { id: wreath, name: Midsummer wreath, price: 4000, dates: *midsummer }
    products:
      - id: day
        name: Admission
        kind: day
        capacity_per_day: 30000
        closed: *midsummer
        price_rules:
          - { min_quantity: 10, prices: { adult: 10500, reduced: 10500 } }
          - { dates: ["12-24"], prices: { adult: 10000, reduced: 8000, child: 3500 } }
          - { dates: ["12-24"], min_quantity: 10, prices: { adult: 8000, reduced: 8000 } }
        units:
          - { id: adult, type: ADULT, price: 12500 }
          - { id: reduced, type: OTHER, name: Senior or student, price: 10500 }
          - { id: child, type: CHILD, price: 6000, min_age: 4, max_age: 15 }
          - &infant { id: infant, type: INFANT, price: 0, max_age: 3 }
      - id: midsummer
        name: Midsummer
        kind: day
        capacity_per_day: 6000
        dates: *midsummer
        channels: [web]
        units: [{ id: adult, type: ADULT, price: 22000 }, { id: child, type: CHILD, price: 7000 }, *infant]
      - id: new-year
        name: New Year's night
        kind: day
        capacity_per_day: 5000
        opening: [{ dates: ["12-31"], from: "20:00", to: "24:00" }]
        price_rules: [{ min_quantity: 10, prices: { adult: 14000, reduced: 14000 } }]
        units:
          - { id: adult, type: ADULT, price: 16000 }
          - { id: reduced, type: OTHER, name: Senior or student, price: 14000 }
          - { id: child, type: CHILD, price: 0, max_age: 15 }
bundles:
  - id: farmstead-new-year
    name: New Year's Eve by day and night
    currency: SEK
    within_days: 1
    legs: [{ venue: farmstead-hill, product: day }, { venue: farmstead-hill, product: new-year }]
    units:
      - { id: adult, price: 20000, legs: { farmstead-hill: adult } }
      - { id: reduced, price: 18000, legs: { farmstead-hill: reduced } }
      - { id: child, price: 6000, legs: { farmstead-hill: child } }
