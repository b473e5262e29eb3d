# The terms that Kafka and Kubernetes users search for. Words that also have ordinary meanings match only in context,
# so "a resource claims a topic", "JVM options", "error budget" and "login module" all pass.
extends: substitution
message: "prefer '%s' to '%s'"
level: error
ignorecase: true
vocab: false
swap:
  'processor (?:time|load|usage|cores?)': CPU time, CPU usage or CPU core
  '(?<=(?:pods?|disks?),? (?:and|or) )claims?(?! (?:an?|the|that|its?|to)\b)': PVC
  '(?<!volume )claims?(?= (?:and|or) (?:pods?|disks?)\b| of (?:an?|the|each|its) (?:broker|node|pod|pool|cluster))': PVC
  '(?<=\b(?:deletes?|resizes?|mounts?) (?:an? |the |its |their )?)claims?': PVC
  '(?<!disruption )budgets?(?= of (?:an?|the|each) (?:cluster|pool|operator)| (?:allows|blocks|refuses) (?:\w+ )?evictions?)': PDB
  'topic options?': topic config
  'broker options?': broker config
  '(?<!(?:JVM|Java|mount) )options? of (?:an? |the |each |its )?(?:topics?|brokers?)(?! operator)': topic config or broker config
  '(?<=\b(?:a|the|its|their) )logins?(?![-.]\w|\s+(?:module|callback|handler|shell|page|context))': credentials or authentication
  'imitations?': fake, mock or simulator
  'in-sync (?:set|list)': ISR
  'underreplicated|under replicated': under-replicated
  'home (?:broker|leader)s?': preferred leader
  'certificates? of (?:the |its )?webhooks?': webhook certificate
  'rules? of admission': admission rule
