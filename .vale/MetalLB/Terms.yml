# Use the term that Kubernetes, the RFCs or the Linux kernel use, because that is what readers search for.
# A word that also has a correct technical meaning is listed only in the phrases where it is wrong.
extends: substitution
message: "Use '%s' instead of '%s'."
level: error
ignorecase: true
swap:
  (?<!sender |target )hardware address(?:es)?: MAC address
  (?:network|its|their) cards?: network interface
  (?<!Grafana |dashboard )folders?: directory
  processor time: CPU time
  time-outs?: timeout
  plug-ins?: plugin
  (?:least|missing|needs?|lacks?|its|their|RBAC) rights: permissions
  (?:the|this|our) program(?!['’]s): the binary
  (?:the|these|our) figures: benchmark results
  mend(?:s|ed|ing)?: fix
  at fault: invalid
  refusals?: rejection
  (?:admission|webhooks?|API server|Helm|operator|controller|MetalLB) refuses?: rejects
  refused by (?:admission|the (?:webhook|API server|operator|controller)): rejected by
  inquir(?:y|ies): request
  (?:ARP|NDP) answers?(?! for): reply
  (?:ARP|NDP) questions?: request
  beside: alongside
  stands? still|standstills?: stall
  foreign hosts?: conflicting host
  for good(?! reason): permanently
  (?:gives?|given|gave|giving) out: assign
  dial(?:s|ed|ing)?: connect
  anew: again
  (?:process|Pod|speaker|controller|operator) ends(?! up| the| its| a\b): exits
  (?:is|are) (?:well|content)(?=[.,;]): healthy
  (?:moves?|starts?|exits?|stops?|fails?|retried|repeated|rejected) at once: immediately
  takes? (?:\w+ ){1,3}for dead: considers dead
