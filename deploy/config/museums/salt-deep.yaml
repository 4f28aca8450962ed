# A mine: tours by language, a miners' route, and private tours that pay for at least twenty.
network: { id: salt-deep, name: Salt Deep, language: en }
venues:
  - id: salt-deep
    name: Salt Deep
    city: Krakow
    time_zone: Europe/Warsaw
    currency: PLN
    tax_basis_points: 800
    building_capacity: 5000
    payment: required
    opening: [{ days: &daily [mon, tue, wed, thu, fri, sat, sun], from: "08:30", to: "17:30" }]
    closed: ["01-01", "easter", "11-01", "12-24", "12-25"]
    products:
      - &tour
        id: english
        name: Tour in English
        kind: guided
        starts: [{ days: *daily, at: ["08:30", "09:30", "10:30", "11:30", "12:30", "13:30", "14:30", "15:30", "16:30", "17:30"] }]
        slot_minutes: 5
        visit_minutes: 180
        capacity_per_slot: 35
        max_units_per_booking: 8
        release: [{ months_ahead: 1 }]
        units:
          - { id: adult, type: ADULT, price: 11600 }
          - { id: reduced, type: OTHER, name: Reduced, price: 10600, id_required: true }
          - { id: child, type: CHILD, price: 9600, min_age: 4 }
          - { id: infant, type: INFANT, price: 0, max_age: 3 }
          - { id: family, type: FAMILY, price: 34700, pax: 4, max_quantity: 2 }
      - <<: *tour
        id: spanish
        name: Tour in Spanish
        starts: [{ days: *daily, at: ["12:45", "15:45"] }]
      - id: miners
        name: Miners' route
        kind: guided
        starts: [{ days: *daily, at: ["10:00", "14:00"] }]
        entry_closes_minutes_before: 0
        early_entry_minutes: 30
        visit_minutes: 180
        capacity_per_slot: 20
        units:
          - { id: adult, type: ADULT, price: 11600 }
          - { id: child, type: CHILD, price: 9600, min_age: 10, max_age: 17, accompanied_by: [adult] }
      - id: private
        name: Private tour
        kind: group
        slot_minutes: 30
        visit_minutes: 180
        capacity_per_slot: 35
        private: true
        questions:
          - { id: language, kind: choice, label: Language, required: true,
              options: [Polish, English, German, French, Italian, Russian, Spanish] }
        units:
          - { id: party, type: OTHER, name: Up to 20 people, price: 232000, max_pax: 20 }
          - { id: extra, type: ADULT, name: Further person, price: 11600, accompanied_by: [party] }
