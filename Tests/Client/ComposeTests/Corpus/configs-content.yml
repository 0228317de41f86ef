configs: {a: {content: y}}
