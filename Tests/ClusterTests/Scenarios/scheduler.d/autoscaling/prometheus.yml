global: {scrape_interval: 1s}
scrape_configs:
  - job_name: swarm
    static_configs: [{targets: ["198.18.0.11:9323", "198.18.0.12:9323", "198.18.0.13:9323"]}]
