package io.lumeo.service.change;

import io.lumeo.problem.Remedy;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.plan.Change;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The changes of one request.
///
/// @param changes applied in order; at least one
/// @param summary one sentence about the result; null if the plans' effects describe it
/// @param hints what the caller may want to do next
/// @param loss confirmed once instead of the loss of each plan; or null

public record ChangeSet(
    List<Change> changes, @Nullable String summary, List<Remedy> hints, @Nullable String loss) {
  public static ChangeSet of(Change change) {
    return of(List.of(change));
  }

  public static ChangeSet of(List<Change> changes) {
    return new ChangeSet(changes, null, List.of(), null);
  }

  /// The existing objects that the changes are about.
  public InventoryScope scope() {
    return InventoryScope.of(
        changes.stream()
            .flatMap(change -> InventoryScope.existing(change).names().stream())
            .toList());
  }

  public ChangeSet withSummary(String sentence) {
    return new ChangeSet(changes, sentence, hints, loss);
  }

  /// Returns a copy with additional hints.
  public ChangeSet withHints(Remedy... more) {
    return new ChangeSet(
        changes, summary, Stream.concat(hints.stream(), Stream.of(more)).toList(), loss);
  }

  public ChangeSet withLoss(String sentence) {
    return new ChangeSet(changes, summary, hints, sentence);
  }
}
