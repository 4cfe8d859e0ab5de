package io.lumeo.policies;

import io.lumeo.storage.Pool;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The decision whether and how to extend something that is filling.
public sealed interface GrowthDecision {

  /// Why, in one sentence with figures.
  String reason();

  /// No growth is needed, or it has to wait.
  record Nothing(String reason) implements GrowthDecision {}

  /// Make it larger.
  ///
  /// @param fromBytes its present size
  /// @param toBytes its next, larger by a multiple of the unit
  /// @param takenBytes what that takes from the group, with copies and spare
  record Grow(long fromBytes, long toBytes, long takenBytes, String reason)
      implements GrowthDecision {}

  /// Add these devices to the group first, and then decide again.
  record AddDevices(List<String> devices, String reason) implements GrowthDecision {}

  /// It should grow and cannot.
  ///
  /// @param missingBytes what would have to be free in the group in addition; 0 when space is not
  ///   what is missing
  /// @param help what would help, one sentence each; no commands, which would lack their system
  record Blocked(long missingBytes, String reason, List<String> help) implements GrowthDecision {}

  /// The storage system extends it itself.
  ///
  /// @param tell the settings to give the system first, or null if it has them
  /// @param warnings why it will not
  /// @param beyond which limits of the rule its next step passes, as its system knows none
  record Delegated(
      String reason, Pool.@Nullable SelfExtension tell, List<String> warnings, List<String> beyond)
      implements GrowthDecision {

    public Delegated {
      warnings = List.copyOf(warnings);
      beyond = List.copyOf(beyond);
    }
  }
}
