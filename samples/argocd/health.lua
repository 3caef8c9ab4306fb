-- Argo CD health check for the MetalLB resource. To install it, see docs/installation/gitops.md.
local waiting = { status = "Progressing", message = "Waiting for the MetalLB operator" }
if obj.status == nil or obj.status.conditions == nil then
  return waiting
end

local active = {}
for _, condition in ipairs(obj.status.conditions) do
  if condition.observedGeneration ~= nil and condition.observedGeneration ~= obj.metadata.generation then
    return waiting
  end
  if condition.status == "True" then
    active[condition.type] = condition
  end
end

if active.Stalled ~= nil then
  return { status = "Degraded", message = active.Stalled.message }
end
if active.Reconciling ~= nil then
  return { status = "Progressing", message = active.Reconciling.message }
end
if active.Available == nil then
  return waiting
end
-- The remaining problems, such as missing Prometheus CRDs, do not affect the rollout and must not block later sync waves.
if active.Degraded ~= nil then
  return { status = "Healthy", message = active.Degraded.message }
end
return { status = "Healthy", message = "The controller and the speakers are ready" }
