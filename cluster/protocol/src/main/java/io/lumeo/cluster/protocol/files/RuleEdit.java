package io.lumeo.cluster.protocol.files;

import static java.util.Objects.requireNonNullElse;

import io.lumeo.block.StorageException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// A partial update to a [DirectoryRule]. Null components are left unchanged.
///
/// @param coding data and parity fragment counts such as `6+3`, or `none`
public record RuleEdit(
    @Nullable Duration keepVersions,
    @Nullable Duration keepTrash,
    @Nullable Integer replicas,
    @Nullable String coding,
    @Nullable Duration codingAfter,
    @Nullable Long codingMinBytes) {
  /// Returns the new rule for `prefix`, based on the rule `old` that applied so far.
  ///
  /// @throws StorageException.InvalidArgument if the erasure coding scheme is missing or malformed
  public DirectoryRule applyTo(String prefix, DirectoryRule old) throws StorageException {
    return new DirectoryRule(
        prefix,
        requireNonNullElse(keepVersions, old.keepVersions()),
        requireNonNullElse(keepTrash, old.keepTrash()),
        new Redundancy(
            requireNonNullElse(replicas, old.redundancy().replicas()),
            applyTo(old.redundancy().coding())));
  }

  private Redundancy.@Nullable Coding applyTo(Redundancy.@Nullable Coding old)
      throws StorageException {
    var shape = coding == null && old != null ? old.data() + "+" + old.parity() : coding;
    if ((shape == null || shape.equals("none")) && codingAfter == null && codingMinBytes == null) {
      return null;
    }
    if (shape == null || !shape.matches("\\d{1,3}\\+\\d{1,3}")) {
      throw new StorageException.InvalidArgument(
          "missing or invalid erasure coding scheme: expected DATA+PARITY fragment counts,"
              + " such as 6+3");
    }
    var rest = requireNonNullElse(old, new Redundancy.Coding(0, 0, Duration.ZERO, 0));
    return new Redundancy.Coding(
        Integer.parseInt(shape.substring(0, shape.indexOf('+'))),
        Integer.parseInt(shape.substring(shape.indexOf('+') + 1)),
        requireNonNullElse(codingAfter, rest.after()),
        requireNonNullElse(codingMinBytes, rest.minFileBytes()));
  }
}
