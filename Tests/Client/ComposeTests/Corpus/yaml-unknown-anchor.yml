services: *a
