# Short holidays, free last hours, an exhibition that ends, and a pass for three museums.
network: { id: royal-gallery, name: Royal Gallery, language: en }
venues:
  - id: royal-gallery
    name: Royal Gallery
    city: Madrid
    time_zone: Europe/Madrid
    currency: EUR
    tax_basis_points: 0
    building_capacity: 5000
    payment: required
    opening:
      - { days: [mon, tue, wed, thu, fri, sat], from: "10:00", to: "20:00" }
      - { days: [sun], from: "10:00", to: "19:00" }
    special_days:
      - { dates: &holidays ["easter-2", "08-15", "10-12", "11-01", "12-06", "12-08"], from: "10:00", to: "19:00" }
      - { dates: &short ["01-06", "12-24", "12-31"], from: "10:00", to: "14:00" }
    closed: ["01-01", "05-01", "12-25"]
    goods:
      - { id: art-walk, kind: pass, name: Art Walk, price: 3200, days: 365, products: [general],
          venues: [royal-gallery, modern-gallery, barons-collection] }
    products:
      - id: general
        name: Collection
        kind: timed
        slot_minutes: 15
        visit_minutes: 120
        capacity_per_slot: 200
        last_entry_before_close_minutes: 30
        fees: [{ id: online, name: Online surcharge, amount: 300, channels: [web] }]
        price_rules:
          - { name: Free hours, from: "18:00", basis_points: -10000 }
          - { name: Free hours, days: [sun], from: "17:00", basis_points: -10000 }
          - { name: Free hours, dates: *holidays, from: "17:00", basis_points: -10000 }
          - { name: Free hours, dates: *short, from: "12:00", basis_points: -10000 }
          - { name: Free day, dates: ["05-18", "11-19"], basis_points: -10000 }
        units:
          - { id: adult, type: ADULT, price: 1500 }
          - { id: reduced, type: SENIOR, price: 750, id_required: true, name: Reduced }
          - { id: student, type: STUDENT, price: 0, min_age: 18, max_age: 25, id_required: true }
          - { id: child, type: CHILD, price: 0, max_age: 17 }
          - { id: disabled, type: OTHER, price: 0, id_required: true, name: Disabled visitor }
      - id: exhibition
        name: Court Painters
        kind: timed
        slot_minutes: 30
        visit_minutes: 60
        capacity_per_slot: 100
        dates: ["2026-12-01..2027-02-14"]
        # Percentages would add up on a holiday that is a Sunday. Of several prices only the last counts.
        price_rules:
          - { from: "18:00", prices: { adult: 750 } }
          - { days: [sun], from: "17:00", prices: { adult: 750 } }
          - { dates: *holidays, from: "17:00", prices: { adult: 750 } }
          - { dates: *short, from: "12:00", prices: { adult: 750 } }
        units: [{ id: adult, type: ADULT, price: 1500 }]
  - id: modern-gallery
    name: Modern Gallery
    city: Madrid
    time_zone: Europe/Madrid
    currency: EUR
    tax_basis_points: 0
    building_capacity: 1000
    payment: required
    opening: [{ days: [mon, tue, wed, thu, fri, sat, sun], from: "10:00", to: "18:00" }]
    products:
      - id: general
        name: Admission
        kind: day
        capacity_per_day: 3000
        units: [{ id: adult, type: ADULT, price: 1200 }]
  - id: barons-collection
    name: The Baron's Collection
    city: Madrid
    time_zone: Europe/Madrid
    currency: EUR
    tax_basis_points: 0
    building_capacity: 1000
    payment: required
    opening: [{ days: [mon, tue, wed, thu, fri, sat, sun], from: "10:00", to: "18:00" }]
    products:
      - id: general
        name: Admission
        kind: day
        capacity_per_day: 3000
        units: [{ id: adult, type: ADULT, price: 1300 }]
