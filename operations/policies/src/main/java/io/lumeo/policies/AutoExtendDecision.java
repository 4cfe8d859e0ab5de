package io.lumeo.policies;

import io.lumeo.storage.Pool;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The decision whether and how to auto-extend a pool, volume or snapshot store.
public sealed interface AutoExtendDecision {

  /// The reason, in one sentence with figures.
  String reason();

  /// No growth is needed, or it has to wait.
  record NoAction(String reason) implements AutoExtendDecision {}

  /// Extend the object.
  ///
  /// @param fromBytes the current size
  /// @param toBytes the new size, larger by a multiple of the allocation unit
  /// @param allocatedBytes the volume group space needed, including mirrors and the metadata spare
  record Grow(long fromBytes, long toBytes, long allocatedBytes, String reason)
      implements AutoExtendDecision {}

  /// Add these devices to the group first, and then decide again.
  record AddDevices(List<String> devices, String reason) implements AutoExtendDecision {}

  /// An extension is needed but impossible.
  ///
  /// @param missingBytes the additional free space needed in the volume group; 0 if space is not
  ///   the cause
  /// @param suggestions suggested fixes, one sentence each; no commands, since the system is
  ///   unknown here
  record Blocked(long missingBytes, String reason, List<String> suggestions)
      implements AutoExtendDecision {}

  /// The storage system auto-extends the object.
  ///
  /// @param settingsToApply the settings to apply first, or null if they are in effect
  /// @param warnings reasons why the system will not extend it
  /// @param exceededLimits the rule's limits that the system's next step would exceed
  record Delegated(
      String reason,
      Pool.@Nullable AutoExtendRule settingsToApply,
      List<String> warnings,
      List<String> exceededLimits)
      implements AutoExtendDecision {

    public Delegated {
      warnings = List.copyOf(warnings);
      exceededLimits = List.copyOf(exceededLimits);
    }
  }
}
