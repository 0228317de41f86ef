services: "a
