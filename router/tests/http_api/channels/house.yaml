network: { id: canal, name: Canal Museums }
venues:
  - id: house
    name: The House
    city: Lisbon
    time_zone: Europe/Lisbon
    currency: EUR
    tax_basis_points: 0
    building_capacity: 500
    opening:
      - { days: [mon, tue, wed, thu, fri, sat, sun], from: "12:00", to: "14:00" }
    goods:
      - { id: book, name: Book, price: 900 }
      # GOOD
    products:
      - id: general
        name: Admission
        kind: timed
        slot_minutes: 60
        visit_minutes: 60
        capacity_per_slot: 10
        max_units_per_booking: 20
        # PRODUCT
        units:
          - { id: adult, type: ADULT, price: 1000 }
          - { id: patron, type: ADULT, price: 3000 }
          # UNIT
