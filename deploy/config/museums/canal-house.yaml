# A small house with a long queue. It changes its way of selling twice, so each product has its own dates.
network: { id: canal-house, name: Canal House, language: en }
venues:
  - id: canal-house
    name: Canal House
    city: Amsterdam
    time_zone: Europe/Amsterdam
    currency: EUR
    tax_basis_points: 900
    building_capacity: 400
    payment: required
    opening:
      - { dates: ["04-01..10-31"], from: "09:00", to: "22:00" }
      - { dates: ["11-01..03-31"], days: [mon, tue, wed, thu, fri, sun], from: "09:00", to: "19:00" }
      - { dates: ["11-01..03-31"], days: [sat], from: "09:00", to: "21:00" }
    products:
      # Until 15:30 only online, and then only at the door.
      - id: morning
        name: Visit until 15:30
        kind: timed
        slot_minutes: 15
        visit_minutes: 60
        capacity_per_slot: 80
        opening: [{ dates: &first ["2026-11-01..2027-01-31"], from: "09:00", to: "15:30" }]
        channels: [web]
        units: &units
          - { id: adult, type: ADULT, price: 900 }
          - { id: youth, type: YOUTH, price: 450, min_age: 10, max_age: 17 }
          - { id: child, type: CHILD, price: 0, max_age: 9 }
      - id: afternoon
        name: Visit from 15:30
        kind: timed
        slot_minutes: 15
        visit_minutes: 60
        capacity_per_slot: 80
        opening:
          - { dates: *first, days: [mon, tue, wed, thu, fri, sun], from: "15:30", to: "19:00" }
          - { dates: *first, days: [sat], from: "15:30", to: "21:00" }
        channels: [counter]
        units: *units
      # Four fifths two months ahead, and the rest on the day.
      - id: spring
        name: Visit, February to June
        kind: timed
        slot_minutes: 15
        visit_minutes: 60
        capacity_per_slot: 80
        dates: ["2027-02-01..2027-06-30"]
        channels: [web]
        release:
          - { months_ahead: 2, at: "09:00" }
          - { days_ahead: 0, at: "09:00", share_basis_points: 2000 }
        units: *units
      # Each Tuesday, the week that is six weeks ahead.
      - id: general
        name: Visit
        kind: timed
        slot_minutes: 15
        visit_minutes: 60
        capacity_per_slot: 80
        dates: ["2027-07-01..2099-12-31"]
        channels: [web]
        release: [{ weekly: tue, at: "10:00", weeks_ahead: 6 }]
        units: *units
