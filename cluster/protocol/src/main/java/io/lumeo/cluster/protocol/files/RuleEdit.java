package io.lumeo.cluster.protocol.files;

import static java.util.Objects.requireNonNullElse;

import io.lumeo.block.StorageException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// What an operator wants changed in a [DirectoryRule]. What is null stays as it is.
///
/// @param coding data and parity fragments, as `6+3`; or `none`
public record RuleEdit(
    @Nullable Duration keepVersions,
    @Nullable Duration keepTrash,
    @Nullable Integer replicas,
    @Nullable String coding,
    @Nullable Duration codingAfter,
    @Nullable Long codingMinBytes) {
  /// The rule for `prefix`, where `old` has held so far.
  ///
  /// @throws StorageException.InvalidArgument if coding lacks its numbers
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
          "coding needs numbers of data and parity fragments; give the coding as 6+3");
    }
    var rest = requireNonNullElse(old, new Redundancy.Coding(0, 0, Duration.ZERO, 0));
    return new Redundancy.Coding(
        Integer.parseInt(shape.substring(0, shape.indexOf('+'))),
        Integer.parseInt(shape.substring(shape.indexOf('+') + 1)),
        requireNonNullElse(codingAfter, rest.after()),
        requireNonNullElse(codingMinBytes, rest.minFileBytes()));
  }
}
