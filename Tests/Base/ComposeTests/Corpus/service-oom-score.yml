services: {a: {image: x, oom_score_adj: 5}}
