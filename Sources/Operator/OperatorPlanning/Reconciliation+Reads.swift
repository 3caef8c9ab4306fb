import KubernetesAPI
import MetalLBAPI
import OperatorRendering

/// Reads the objects that the snapshot lacks, because they have no inventory label.
extension Reconciliation {
  /// Returns an object as the API server stores it, or `nil` if it does not exist. Each object is requested only once.
  func storedObject(_ key: ObjectKey) async throws -> LiveObject? {
    switch snapshot.availability[key.resource] {
    case .notListed:
      // If a kind cannot be listed, a request for one object would probably stall too.
      throw KubernetesError(
        .timeout, request: "list \(key.resource.plural)",
        detail: "the API server has not returned the list yet")
    case .notInstalled: return nil
    case .listed, .rejected, nil: break
    }
    if let result = storedObjects[key] { return try result.get() }
    do {
      let object = try await cluster.object(key)
      storedObjects[key] = .success(object)
      return object
    } catch let error as KubernetesError {
      storedObjects[key] = .failure(error)
      throw error
    }
  }

  /// Returns a MetalLB object, whether this operator or another installation created it.
  func metalLBObject(_ kind: ResourceKind, _ name: String) async throws -> LiveObject? {
    let key = snapshot.key(kind, name)
    if let own = snapshot.objects[key] { return own }
    return try await storedObject(key).flatMap { $0.isMarkedAsMetalLB ? $0 : nil }
  }

  /// Returns a MetalLB object that another installation created. The label decides, because the cache can also lack this
  /// operator's own objects.
  func unmanagedObject(_ kind: ResourceKind, _ name: String) async throws -> LiveObject? {
    let object = try await metalLBObject(kind, name)
    return object?.metadata.labels[Inventory.label] == nil ? object : nil
  }

  /// Returns the DaemonSet of the running speakers, whether this operator or a previous installation created it.
  func runningSpeakers() async throws -> DaemonSet? {
    if let own = snapshot.daemonSets[ComponentName.speaker] { return own }
    return try await metalLBObject(DaemonSet.resource, ComponentName.speaker)?.value.decode(
      DaemonSet.self)
  }

  /// Returns the keys of the rendered objects whose names are taken by other applications' objects. An optional
  /// object that cannot be read is not a conflict, but must not be applied either.
  func nameConflicts(of rendered: [RenderedObject]) async throws -> [ObjectKey] {
    let new = rendered.filter { snapshot.objects[ObjectKey($0)] == nil }
    let keys = new.map { ObjectKey($0) }
    let optionalKeys = keys.filter { $0.isOptional && !$0.belongsToOperator }
    for key in keys where !optionalKeys.contains(key) {
      do {
        _ = try await storedObject(key)
      } catch let error as KubernetesError where key.isBestEffort && !error.isTransient {
        continue
      }
    }
    await readOptionalObjects(optionalKeys)
    return zip(keys, new).compactMap { key, object in
      (try? storedObjects[key]?.get())?.isReplaceable(by: object) == false ? key : nil
    }
  }

  /// Reads objects until a request fails temporarily. The remaining objects then count as unreadable, because each of
  /// their requests could take as long.
  private func readOptionalObjects(_ keys: [ObjectKey]) async {
    for (index, key) in keys.enumerated() {
      _ = try? await storedObject(key)
      guard case .failure(let error) = storedObjects[key], error.isTransient else { continue }
      for key in keys[index...] where storedObjects[key] == nil {
        storedObjects[key] = .failure(error)
      }
      return
    }
  }
}
