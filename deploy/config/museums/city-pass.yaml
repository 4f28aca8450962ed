# One pass for sixty museums on three consecutive days.
network: { id: city-pass, name: City Pass, language: en }
venues:
  - &museum
    id: museum-01
    name: Museum 1
    city: Berlin
    time_zone: Europe/Berlin
    currency: EUR
    tax_basis_points: 0
    building_capacity: 1000
    payment: required
    opening: [{ days: [mon, tue, wed, thu, fri, sat, sun], from: "10:00", to: "18:00" }]
    goods:
      - id: three-days
        kind: pass
        name: Museum pass
        price: 3200
        days: 3
        venues: [
          museum-01, museum-02, museum-03, museum-04, museum-05, museum-06, museum-07, museum-08, museum-09, museum-10,
          museum-11, museum-12, museum-13, museum-14, museum-15, museum-16, museum-17, museum-18, museum-19, museum-20,
          museum-21, museum-22, museum-23, museum-24, museum-25, museum-26, museum-27, museum-28, museum-29, museum-30,
          museum-31, museum-32, museum-33, museum-34, museum-35, museum-36, museum-37, museum-38, museum-39, museum-40,
          museum-41, museum-42, museum-43, museum-44, museum-45, museum-46, museum-47, museum-48, museum-49, museum-50,
          museum-51, museum-52, museum-53, museum-54, museum-55, museum-56, museum-57, museum-58, museum-59, museum-60,
          ]
    products:
      - id: general
        name: Admission
        kind: day
        capacity_per_day: 3000
        book_ahead_days: 7
        units: [{ id: adult, type: ADULT, price: 1200 }]
  - { <<: *museum, id: museum-02, name: Museum 2, goods: [] }
  - { <<: *museum, id: museum-03, name: Museum 3, goods: [] }
  - { <<: *museum, id: museum-04, name: Museum 4, goods: [] }
  - { <<: *museum, id: museum-05, name: Museum 5, goods: [] }
  - { <<: *museum, id: museum-06, name: Museum 6, goods: [] }
  - { <<: *museum, id: museum-07, name: Museum 7, goods: [] }
  - { <<: *museum, id: museum-08, name: Museum 8, goods: [] }
  - { <<: *museum, id: museum-09, name: Museum 9, goods: [] }
  - { <<: *museum, id: museum-10, name: Museum 10, goods: [] }
  - { <<: *museum, id: museum-11, name: Museum 11, goods: [] }
  - { <<: *museum, id: museum-12, name: Museum 12, goods: [] }
  - { <<: *museum, id: museum-13, name: Museum 13, goods: [] }
  - { <<: *museum, id: museum-14, name: Museum 14, goods: [] }
  - { <<: *museum, id: museum-15, name: Museum 15, goods: [] }
  - { <<: *museum, id: museum-16, name: Museum 16, goods: [] }
  - { <<: *museum, id: museum-17, name: Museum 17, goods: [] }
  - { <<: *museum, id: museum-18, name: Museum 18, goods: [] }
  - { <<: *museum, id: museum-19, name: Museum 19, goods: [] }
  - { <<: *museum, id: museum-20, name: Museum 20, goods: [] }
  - { <<: *museum, id: museum-21, name: Museum 21, goods: [] }
  - { <<: *museum, id: museum-22, name: Museum 22, goods: [] }
  - { <<: *museum, id: museum-23, name: Museum 23, goods: [] }
  - { <<: *museum, id: museum-24, name: Museum 24, goods: [] }
  - { <<: *museum, id: museum-25, name: Museum 25, goods: [] }
  - { <<: *museum, id: museum-26, name: Museum 26, goods: [] }
  - { <<: *museum, id: museum-27, name: Museum 27, goods: [] }
  - { <<: *museum, id: museum-28, name: Museum 28, goods: [] }
  - { <<: *museum, id: museum-29, name: Museum 29, goods: [] }
  - { <<: *museum, id: museum-30, name: Museum 30, goods: [] }
  - { <<: *museum, id: museum-31, name: Museum 31, goods: [] }
  - { <<: *museum, id: museum-32, name: Museum 32, goods: [] }
  - { <<: *museum, id: museum-33, name: Museum 33, goods: [] }
  - { <<: *museum, id: museum-34, name: Museum 34, goods: [] }
  - { <<: *museum, id: museum-35, name: Museum 35, goods: [] }
  - { <<: *museum, id: museum-36, name: Museum 36, goods: [] }
  - { <<: *museum, id: museum-37, name: Museum 37, goods: [] }
  - { <<: *museum, id: museum-38, name: Museum 38, goods: [] }
  - { <<: *museum, id: museum-39, name: Museum 39, goods: [] }
  - { <<: *museum, id: museum-40, name: Museum 40, goods: [] }
  - { <<: *museum, id: museum-41, name: Museum 41, goods: [] }
  - { <<: *museum, id: museum-42, name: Museum 42, goods: [] }
  - { <<: *museum, id: museum-43, name: Museum 43, goods: [] }
  - { <<: *museum, id: museum-44, name: Museum 44, goods: [] }
  - { <<: *museum, id: museum-45, name: Museum 45, goods: [] }
  - { <<: *museum, id: museum-46, name: Museum 46, goods: [] }
  - { <<: *museum, id: museum-47, name: Museum 47, goods: [] }
  - { <<: *museum, id: museum-48, name: Museum 48, goods: [] }
  - { <<: *museum, id: museum-49, name: Museum 49, goods: [] }
  - { <<: *museum, id: museum-50, name: Museum 50, goods: [] }
  - { <<: *museum, id: museum-51, name: Museum 51, goods: [] }
  - { <<: *museum, id: museum-52, name: Museum 52, goods: [] }
  - { <<: *museum, id: museum-53, name: Museum 53, goods: [] }
  - { <<: *museum, id: museum-54, name: Museum 54, goods: [] }
  - { <<: *museum, id: museum-55, name: Museum 55, goods: [] }
  - { <<: *museum, id: museum-56, name: Museum 56, goods: [] }
  - { <<: *museum, id: museum-57, name: Museum 57, goods: [] }
  - { <<: *museum, id: museum-58, name: Museum 58, goods: [] }
  - { <<: *museum, id: museum-59, name: Museum 59, goods: [] }
  - { <<: *museum, id: museum-60, name: Museum 60, goods: [] }
