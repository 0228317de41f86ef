groups:
  - name: edition-1
    rules:
      - {record: "job:up:sum", expr: sum by (job) (up)}
