# One rule each, from six museums.
network: { id: small-museums, name: Small Museums, language: en }
venues:
  # Open only in summer. Tours run outside the opening hours, with a day's notice.
  - id: market-town
    name: Market Town Museum
    city: Taunton
    time_zone: Europe/London
    currency: GBP
    tax_basis_points: 0
    building_capacity: 60
    payment: required
    opening: [{ dates: &season ["03-30..10-01"], days: [wed, thu, fri, sat], from: "10:00", to: "13:00" }]
    products:
      - id: general
        name: Admission
        kind: day
        capacity_per_day: 150
        units: [{ id: adult, type: ADULT, price: 500 }]
      - id: tour
        name: Guided tour
        kind: guided
        visit_minutes: 90
        capacity_per_slot: 12
        starts: [{ dates: *season, days: [wed, thu, fri, sat], at: ["14:00"] }]
        min_notice_hours: 24
        units: [{ id: adult, type: ADULT, price: 800 }]
  # Schools on Wednesdays, with six weeks' notice: at most 30 children, and an adult for every five.
  - id: jet-hangar
    name: Jet Hangar
    city: Gloucester
    time_zone: Europe/London
    currency: GBP
    tax_basis_points: 0
    building_capacity: 200
    payment: required
    opening: []
    products:
      - id: school
        name: School visit
        kind: group
        visit_minutes: 180
        capacity_per_slot: 40
        starts: [{ days: [wed], at: ["10:00"] }]
        min_notice_hours: 1008
        max_units_per_booking: 40
        questions: [{ id: school, label: Name of the school, required: true, show_at_gate: true }]
        units:
          - { id: pupil, type: CHILD, price: 300, max_quantity: 30, max_per: { adult: 5 }, name: Pupil }
          - { id: adult, type: ADULT, price: 0, accompanied_by: [pupil] }
  # Undated tickets for a year, without refund.
  - id: realists
    name: Museum of Realists
    city: Zutphen
    time_zone: Europe/Amsterdam
    currency: EUR
    tax_basis_points: 900
    building_capacity: 500
    payment: required
    opening: [{ days: [tue, wed, thu, fri, sat, sun], from: "10:00", to: "17:00" }]
    refund: never
    goods: [{ id: undated, kind: pass, name: Undated ticket, price: 1950, use_within_days: 365 }]
    products: []
  # Cancelling a tour is free until three days before, then costs half, and on the last day all.
  - id: art-hall
    name: Art Hall
    city: Eindhoven
    time_zone: Europe/Amsterdam
    currency: EUR
    tax_basis_points: 900
    building_capacity: 500
    payment: required
    opening: [{ days: [tue, wed, thu, fri, sat, sun], from: "11:00", to: "17:00" }]
    products:
      - id: tour
        name: Guided tour
        kind: guided
        slot_minutes: 60
        visit_minutes: 60
        capacity_per_slot: 15
        refund: [{ until_hours_before: 72 }, { until_hours_before: 24, fee_basis_points: 5000 }]
        units: [{ id: group, type: OTHER, price: 9000, max_pax: 15, name: Group }]
  # Neither refund nor exchange.
  - id: antiquities
    name: Museum of Antiquities
    city: London
    time_zone: Europe/London
    currency: GBP
    tax_basis_points: 0
    building_capacity: 1000
    payment: required
    opening: [{ days: [mon, tue, wed, thu, fri, sat, sun], from: "10:00", to: "18:00" }]
    refund: never
    change: never
    products:
      - id: general
        name: Admission
        kind: day
        capacity_per_day: 3000
        units: [{ id: adult, type: ADULT, price: 1800 }]
  # Families of three to five, and prices for event days.
  - id: tram-village
    name: Tram Village
    city: Matlock
    time_zone: Europe/London
    currency: GBP
    tax_basis_points: 0
    building_capacity: 2000
    payment: required
    opening: [{ days: [mon, tue, wed, thu, fri, sat, sun], from: "10:00", to: "17:30" }]
    products:
      - id: general
        name: Admission
        kind: day
        capacity_per_day: 2000
        price_rules: [{ name: Event day, dates: ["easter", "easter+1"], prices: { adult: 1300, senior: 1050 } }]
        units:
          - { id: adult, type: ADULT, price: 1200 }
          - { id: senior, type: SENIOR, price: 950 }
          - { id: family, type: FAMILY, price: 3300, pax: 3, max_pax: 5 }
