# Holidays that move, residents who pay what they wish, and tickets for two houses on three days.
network: { id: park-avenue, name: Park Avenue Museum, language: en }
venues:
  - id: park-avenue
    name: Park Avenue Museum
    city: New York
    time_zone: America/New_York
    currency: USD
    tax_basis_points: 0
    building_capacity: 12000
    payment: required
    opening:
      - { days: [sun, mon, tue, thu], from: "10:00", to: "17:00" }
      - { days: [fri, sat], from: "10:00", to: "21:00" }
    closed: &closed ["01-01", "first mon of may", "fourth thu of nov", "12-25"]
    goods: &passes
      - &pass { id: adult, kind: pass, name: "Three days, adult", price: 3000, days: 3, entries: once_per_day,
                venues: [park-avenue, hill-abbey] }
      - { <<: *pass, id: senior, name: "Three days, senior", price: 2200, id_required: true }
      - { <<: *pass, id: student, name: "Three days, student", price: 1700, id_required: true }
      - { <<: *pass, id: child, name: "Three days, under 12", price: 0 }
      - { <<: *pass, id: resident, name: "Three days, resident or local student", id_required: true,
          price: null, min_amount: 100, suggested: [3000] }
    products: &products
      - id: general
        name: General admission
        kind: day
        capacity_per_day: 30000
        units:
          - { id: adult, type: ADULT, price: 3000 }
          - { id: senior, type: SENIOR, price: 2200, min_age: 65 }
          - { id: student, type: STUDENT, price: 1700, id_required: true }
          - { id: child, type: CHILD, price: 0, max_age: 11 }
          - { id: resident, type: OTHER, price: 1, suggested_price: 3000, id_required: true, name: Resident or local student }
  - id: hill-abbey
    name: Hill Abbey
    city: New York
    time_zone: America/New_York
    currency: USD
    tax_basis_points: 0
    building_capacity: 1500
    payment: required
    opening: [{ days: [sun, mon, tue, thu, fri, sat], from: "10:00", to: "16:30" }]
    closed: *closed
    goods: *passes
    products: *products
