# A month goes on sale at once, only online, in the buyer's name and without refund.
network: { id: cartoon-house, name: Cartoon House, language: en }
venues:
  - id: cartoon-house
    name: Cartoon House
    city: Mitaka
    time_zone: Asia/Tokyo
    currency: JPY
    tax_basis_points: 1000
    building_capacity: 1200
    payment: required
    exits_scanned: true
    opening: [{ days: [mon, wed, thu, fri, sat, sun], from: "10:00", to: "18:00" }]
    special_days:
      # Holidays are open, also on a Tuesday.
      - { dates: ["02-11", "02-23", "04-29", "05-03..05-05", "08-11", "11-03", "11-23"], from: "10:00", to: "18:00" }
    closed: ["12-29..01-02", "2027-05-17..2027-05-28", "2027-11-08..2027-11-19"]
    refund: never
    change: never
    products:
      - id: general
        name: Admission
        kind: timed
        slot_minutes: 120
        visit_minutes: 120
        capacity_per_slot: 600
        max_units_per_booking: 6
        release: [{ monthly: 10, at: "10:00", months_ahead: 1 }]
        channels: [web, reseller]
        names: buyer
        units:
          - { id: adult, type: ADULT, price: 1000, min_age: 19 }
          - { id: youth, type: YOUTH, price: 700, min_age: 13, max_age: 18 }
          - { id: child, type: CHILD, price: 400, min_age: 7, max_age: 12 }
          - { id: small, type: CHILD, price: 100, min_age: 4, max_age: 6, name: Small child }
          - { id: infant, type: INFANT, price: 0, max_age: 3 }
