package io.lumeo.agent.runs;

import io.lumeo.agent.ManagedHost;
import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.policies.AutoExtendDecision;
import io.lumeo.policies.AutoExtendInputs;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.plan.Change;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Makes growth decisions that take a rule's spare devices into account. Not thread-safe.
final class SpareDeviceSelector {
  /// How long a spare's rejection is cached.
  private static final Duration OBSTACLES_FOR = Duration.ofMinutes(1);

  private final ManagedHost host;
  private final Map<String, Obstacle> obstacles = new HashMap<>();

  /// Why a spare was rejected, and when.
  private record Obstacle(String rejection, Instant seenAt) {
    boolean stillHolds(Instant now) {
      return !now.isBefore(seenAt) && now.isBefore(seenAt.plus(OBSTACLES_FOR));
    }
  }

  SpareDeviceSelector(ManagedHost host) {
    this.host = host;
  }

  /// Decides with the spares that the system would take. The reason says why it took no other.
  AutoExtendDecision decide(
      AutoExtendCandidate item, Inventory inventory, @Nullable Instant lastGrownAt, Instant now)
      throws InterruptedException {
    var spares = spareDevices(item, inventory);
    var refused = new TreeMap<String, String>();
    while (true) {
      var decision = item.withHistoryAndSpares(lastGrownAt, spares).decide(now);
      if (!(decision instanceof AutoExtendDecision.AddDevices add)) {
        return withRejections(refused.values(), decision);
      }
      for (var device : add.devices()) {
        obstacle(item, device, now).ifPresent(rejection -> refused.put(device, rejection));
      }
      if (!spares.removeIf(spare -> refused.containsKey(spare.path()))) {
        return decision;
      }
    }
  }

  private Optional<String> obstacle(AutoExtendCandidate item, String device, Instant now) {
    var key = item.group() + " " + device;
    var known = obstacles.get(key);
    if (known != null && known.stillHolds(now)) {
      return Optional.of(known.rejection());
    }
    var rejection = obstacle(item, device);
    obstacles.remove(key);
    rejection.ifPresent(text -> obstacles.put(key, new Obstacle(text, now)));
    return rejection;
  }

  /// Why the group cannot be given that device, if it cannot.
  private Optional<String> obstacle(AutoExtendCandidate item, String device) {
    try {
      var plan = host.system().plan(new Change.AddDevices(item.group(), List.of(device)));
      return plan.isEmpty()
          ? Optional.of("spare device %s is already in the volume group".formatted(device))
          : Optional.empty();
    } catch (StorageException.Refused | StorageException.NotFound refusal) {
      return Optional.of("cannot use spare %s: %s".formatted(device, refusal.getMessage()));
    } catch (StorageException unanswered) {
      // It may work when the device is added; if not, the failure is reported then.
      return Optional.empty();
    }
  }

  private static AutoExtendDecision withRejections(
      Collection<String> refused, AutoExtendDecision decision) {
    if (refused.isEmpty()) {
      return decision;
    }
    var rejection = "; " + String.join("; ", refused);
    return switch (decision) {
      case AutoExtendDecision.Grow(var from, var to, var taken, var reason) ->
          new AutoExtendDecision.Grow(from, to, taken, reason + rejection);
      case AutoExtendDecision.Blocked(var missing, var reason, var help) ->
          new AutoExtendDecision.Blocked(missing, reason + rejection, help);
      case AutoExtendDecision.NoAction _,
          AutoExtendDecision.AddDevices _,
          AutoExtendDecision.Delegated _ ->
          decision;
    };
  }

  /// The spare devices of its rule that no group has yet, with their sizes.
  private List<AutoExtendInputs.SpareDevice> spareDevices(
      AutoExtendCandidate item, Inventory inventory) throws InterruptedException {
    var spares = new ArrayList<AutoExtendInputs.SpareDevice>();
    for (var path : item.settings().spareDevices()) {
      if (isFree(inventory, path)) {
        sizeBytes(path).ifPresent(size -> spares.add(new AutoExtendInputs.SpareDevice(path, size)));
      }
    }
    return spares;
  }

  private static boolean isFree(Inventory inventory, String path) {
    return inventory.devices().stream()
        .noneMatch(device -> device.path().equals(path) && !device.pool().isEmpty());
  }

  private Optional<Long> sizeBytes(String path) throws InterruptedException {
    try {
      var result = host.commands().run(HostCommand.of("blockdev", "--getsize64", path));
      var size = result.stdout().strip();
      return result.succeeded() && size.matches("[0-9]{1,18}")
          ? Optional.of(Long.valueOf(size))
          : Optional.empty();
    } catch (HostCommandException notThere) {
      // An unreadable spare does not count; the missing space is reported instead.
      return Optional.empty();
    }
  }
}
