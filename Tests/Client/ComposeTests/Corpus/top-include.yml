include: [other.yml]
