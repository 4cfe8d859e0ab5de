package io.lumeo.storage.plan;

import io.lumeo.block.StorageException.Unsupported;
import io.lumeo.problem.Message;
import io.lumeo.problem.Remedy;
import io.lumeo.storage.StorageCapability;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// The capabilities that a driver implements. Its planner [checks][#check] each change against them
/// first, so a new change with a new capability is refused by every other driver without an edit.
/// Whether a particular pool or volume allows the change is the planner's decision. Immutable.
public final class DriverCapabilities {
  private final Message system;
  private final Set<StorageCapability> supported;
  private final Map<StorageCapability, Refusal> refusals;

  private record Refusal(Message message, List<Remedy> remedies) {}

  private DriverCapabilities(
      Message system, Set<StorageCapability> supported, Map<StorageCapability, Refusal> refusals) {
    this.system = system;
    this.supported = supported;
    this.refusals = refusals;
  }

  /// Declares the capabilities of a driver.
  ///
  /// @param system the system or its kind, for messages: `a cluster`
  public static DriverCapabilities of(Message system, Set<StorageCapability> supported) {
    return new DriverCapabilities(system, Set.copyOf(supported), Map.of());
  }

  /// Returns a copy that refuses a missing capability with a message of its own, which can name an
  /// alternative.
  public DriverCapabilities refusing(
      StorageCapability missing, Message message, Remedy... remedies) {
    if (supported.contains(missing)) {
      throw new IllegalArgumentException("%s supports %s".formatted(system, missing));
    }
    var all = new HashMap<>(refusals);
    all.put(missing, new Refusal(message, List.of(remedies)));
    return new DriverCapabilities(system, supported, Map.copyOf(all));
  }

  /// Checks that the driver has the capabilities that a change requires.
  ///
  /// @throws Unsupported if it lacks one
  public void check(Change change) throws Unsupported {
    var missing =
        change.descriptor().requiredCapabilities().stream()
            .filter(capability -> !supported.contains(capability))
            .sorted()
            .findFirst();
    if (missing.isPresent()) {
      var refusal = refusals.get(missing.get());
      throw refusal == null
          ? unsupported(change)
          : new Unsupported(refusal.message(), refusal.remedies().toArray(Remedy[]::new));
    }
  }

  /// Returns the error for a change that the driver does not plan.
  public Unsupported unsupported(Change change) {
    return new Unsupported(Message.of("%s does not support %s", system, change.kind()));
  }
}
