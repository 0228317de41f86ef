services: {a: {image: x, platform: linux/arm64}}
