network: { id: hill, name: Hill Museums, language: en, max_units_per_booking: 40 }
venues:
  - id: palace
    name: The Palace
    city: Granada
    time_zone: Europe/Madrid
    currency: EUR
    tax_basis_points: 0
    building_capacity: 500
    opening: [{ days: [mon, tue, wed, thu, fri, sat, sun], from: "10:00", to: "14:00" }]
    products:
      - id: general
        name: Admission
        kind: timed
        slot_minutes: 60
        visit_minutes: 60
        capacity_per_slot: 100
        refund: never
        doors: [{ id: grounds, name: Grounds, valid: day }, { id: halls, name: Halls }]
        fees:
          - { id: booking, name: Booking fee, amount: 200, channels: [web], translations: { de: { name: Vorverkauf } } }
          - { id: service, name: Service, amount: 100, per: order, also_free: true }
          - { id: call, name: Call, amount: 900, channels: [phone] }
        price_rules: [{ min_quantity: 10, prices: { adult: 800 } }]
        units:
          - { id: student, type: STUDENT, price: 500, channels: [counter] }
          - { id: adult, type: ADULT, price: 1000 }
          - { id: family, type: FAMILY, price: 2500, pax: 3, max_pax: 5 }
          - { id: leader, name: Leader, type: OTHER, price: 0, max_per: { adult: 0.1 } }
          - { id: local, name: Resident, type: OTHER, price: 100, suggested_price: 750 }
      - { id: tower, name: Tower, kind: day, capacity_per_day: 50, channels: [counter],
          units: [{ id: adult, type: ADULT, price: 300 }] }
      - { id: trade, name: Coach party, kind: day, capacity_per_day: 50, channels: [reseller],
          units: [{ id: adult, type: ADULT, price: 300 }] }
      - { id: tour, name: Tour, kind: timed, slot_minutes: 60, visit_minutes: 60, capacity_per_slot: 50,
          min_notice_hours: 48, price_rules: [{ channels: [web], prices: { adult: 1700 } }],
          units: [{ id: adult, type: ADULT, price: 1500 }, { id: family, type: FAMILY, price: 3000, pax: 3, max_pax: 5 }] }
      - { id: show, name: Exhibition, kind: timed, slot_minutes: 60, visit_minutes: 60, capacity_per_slot: 50,
          release: [{ monthly: 10, at: "10:00", months_ahead: 1 }, { days_ahead: 0, at: "09:00", share_basis_points: 2000 }],
          units: [{ id: adult, type: ADULT, price: 500 }] }
    goods:
      - { id: guide, name: Audio guide, price: 300, stock_per_day: 2 }
      - { id: punch, name: Punch, price: 400, dates: ["12-05"] }
      - { id: three-days, kind: pass, name: Three-day pass, price: 3200, venues: [palace, baths], days: 3, stock: 2 }
      - { id: year, kind: pass, name: Annual pass, price: 5000, days: 365, entries: once_per_day, valid_from: sale }
      - { id: summer, kind: pass, name: Summer pass, price: 3800, dates: ["06-01..08-31"] }
  - id: baths
    name: The Baths
    city: Granada
    time_zone: Europe/Madrid
    currency: EUR
    tax_basis_points: 0
    building_capacity: 500
    opening: [{ days: [mon, tue, wed, thu, fri, sat, sun], from: "10:00", to: "14:00" }]
    products:
      - { id: day, name: Day ticket, kind: day, capacity_per_day: 50, units: [{ id: adult, type: ADULT, price: 300 }] }
bundles:
  - id: both
    name: Tour and palace
    currency: EUR
    within_days: 2
    dates: ["first fri"]
    legs: [{ venue: palace, product: tour }, { venue: palace, product: general }]
    units:
      - { id: adult, price: 2100, legs: { palace/tour: adult, palace/general: adult } }
      - { id: household, price: 5000, legs: { palace/tour: family, palace/general: family } }
