-- Argo CD health check for pools, advertisements, peers, BFD profiles and communities. To install it, see docs/installation/gitops.md.
local status = obj.status or {}

-- Upstream's CRDs lack this field, and upstream's controller removes it.
if status.observedGeneration == nil then
  return { status = "Healthy", message = "MetalLB has not reported a status" }
end

if status.observedGeneration == obj.metadata.generation then
  for _, condition in ipairs(status.conditions or {}) do
    if condition.type == "Ready" then
      -- A missing reference is also Degraded. A sync has no timeout, so Progressing would block the commit that fixes it.
      return { status = condition.status == "True" and "Healthy" or "Degraded", message = condition.message }
    elseif condition.type == "Unserved" or condition.type == "Unverified" then
      -- No controller reports on the resource. A later sync wave may create the controller, so this wave must not wait for it.
      return { status = "Healthy", message = condition.message }
    end
  end
end
return { status = "Progressing", message = "Waiting for MetalLB to process the change" }
