extends: existence
message: "Software does not talk or feel: replace '%s' with a verb such as reports, logs, shows or sends."
level: error
ignorecase: true
tokens:
  - (?:speakers?|controller|operator|MetalLB|routers?|nodes?|events?|conditions?|status|logs?|commands?|tools?|webhooks?) (?:says?|said|tells?|told|knows?|doubts?|wish(?:es)?|minds?|believes?|thinks?)
  - says? so
  - (?:routers?|network|link) (?:is|are|was|were) told
