import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI

// configuration-benchmark [COUNT]
//
// Measures three operations on a configuration of COUNT objects: validating it from scratch, revalidating it after one
// object has changed, and checking a single change as an admission webhook does. Prints the median of several runs.

func medianDuration(_ runs: Int = 7, _ body: () -> Void) -> Duration {
  let times = (0..<runs).map { _ in ContinuousClock().measure(body) }
  return times.sorted()[runs / 2]
}

let count = CommandLine.arguments.dropFirst().first.flatMap { Int($0) } ?? 10_000
for backend in [ConfigurationSources.Backend.native, .frr] {
  let sources = SampleConfiguration.sources(count, backend: backend)
  var changed = sources
  changed.ipAddressPools[0].spec.addresses.append("192.0.2.0/24")
  var problems: [ConfigurationProblem] = []
  let scratch = medianDuration {
    var assembler = ConfigurationAssembler()
    problems = assembler.assemble(sources).problems
  }
  var assembler = ConfigurationAssembler()
  _ = assembler.assemble(sources)
  var isChanged = false
  let again = medianDuration {
    isChanged.toggle()
    _ = assembler.assemble(isChanged ? changed : sources)
  }
  var denial: String?
  let admission = medianDuration {
    denial =
      ConfigurationAdmission(
        before: sources, after: changed,
        object: ConfigurationObject(changed.ipAddressPools[0])
      ).denial
  }
  guard problems.isEmpty, denial == nil else {
    print("invalid configuration: \(problems.first?.description ?? denial ?? "")")
    continue
  }
  print(
    "\(count) objects, \(backend): initial validation \(scratch), revalidation \(again), admission \(admission)"
  )
}
