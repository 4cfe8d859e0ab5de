package io.lumeo.copies.backup;

import io.lumeo.block.StorageException;
import io.lumeo.problem.RemedyAction;
import java.util.List;
import java.util.stream.Stream;

/// Records what an installation has taken over from another one that may still exist.
///
/// @param isCopy whether its state directory was copied. Its backups continue, but a recovery does
///   not choose them by itself
/// @param policies the IDs of those that a rehearsal has installed. They use no destination
/// @param histories those of the volumes that a rehearsal has restored. Their backups stay as they
///   are
public record PendingAdoption(boolean isCopy, List<String> policies, List<String> histories) {
  static final PendingAdoption NONE = new PendingAdoption(false, List.of(), List.of());

  /// The record after a rehearsal.
  public PendingAdoption with(List<String> morePolicies, List<String> moreHistories) {
    return new PendingAdoption(
        isCopy,
        Stream.concat(policies.stream(), morePolicies.stream()).distinct().toList(),
        Stream.concat(histories.stream(), moreHistories.stream()).distinct().toList());
  }

  /// The record after an adoption.
  public PendingAdoption without(List<String> adoptedPolicies, List<String> adoptedHistories) {
    return new PendingAdoption(
        false,
        policies.stream().filter(id -> !adoptedPolicies.contains(id)).toList(),
        histories.stream().filter(history -> !adoptedHistories.contains(history)).toList());
  }

  /// Checks that a policy may use its repositories and the systems of its copies.
  ///
  /// @throws StorageException.Refused if it belongs to a rehearsal
  public void checkPolicy(String id) throws StorageException.Refused {
    if (policies.contains(id)) {
      throw new StorageException.Refused(
          "policy '%s' was recovered as a rehearsal, so it makes no backups or copies"
              .formatted(id),
          RemedyAction.ADOPT_POLICY
              .of(id)
              .withInstruction("if the original is gone, run '{command}'"));
    }
  }

  /// Checks that a volume may change the backups of its original.
  ///
  /// @throws StorageException.Refused if it belongs to a rehearsal
  public void checkVolume(String history) throws StorageException.Refused {
    if (histories.contains(history)) {
      throw new StorageException.Refused(
          "the volume was recovered as a rehearsal, so it does not change the backups of its original; if that is gone, repeat the recovery with --adopt");
    }
  }

  PendingAdoption withIsCopy(boolean isCopy) {
    return new PendingAdoption(isCopy, policies, histories);
  }
}
