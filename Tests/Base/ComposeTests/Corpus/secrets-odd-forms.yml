secrets: {h: {}, f: {template_driver: q}}
