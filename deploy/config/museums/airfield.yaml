# A museum run by volunteers: Gift Aid, a family ticket, a rise in prices, and an extra for one week.
network: { id: airfield, name: Airfield Museum, language: en }
venues:
  - id: airfield
    name: Airfield Museum
    city: Lincoln
    time_zone: Europe/London
    currency: GBP
    tax_basis_points: 0
    building_capacity: 800
    payment: required
    opening: [{ days: [mon, tue, wed, thu, fri, sat, sun], from: "10:00", to: "16:00" }]
    closed: ["12-24..12-26", "01-01"]
    goods:
      - { id: cockpit, name: Open cockpit, price: 50, dates: ["2027-02-13..2027-02-19"], stock_per_day: 120 }
    products:
      - id: day
        name: Day ticket
        kind: day
        capacity_per_day: 800
        last_entry_before_close_minutes: 60
        price_rules:
          - { first_day: "2027-01-02", prices: { adult: 1100, senior: 1000, child: 550, family: 2900 } }
        questions:
          - id: gift-aid
            kind: yes_no
            label: Add Gift Aid
            description: I am a UK taxpayer, and the museum may reclaim the tax on my payment.
          - { id: donor, label: "For Gift Aid: your name and home address" }
        units:
          - { id: adult, type: ADULT, price: 950 }
          - { id: senior, type: SENIOR, price: 850, min_age: 65 }
          - { id: child, type: CHILD, price: 500 }
          - { id: family, type: FAMILY, price: 2600, pax: 3, max_pax: 5, description: 2 adults and up to 3 children }
