package io.lumeo.cli.storage;

import io.lumeo.storage.Change;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The changes that one command asks for, and how to report them.
///
/// @param changes made one after the other; at least one
/// @param summary printed in place of the effects when each plan has one step; null for the effects
/// @param hints printed after either
/// @param loss asked about once, in place of what each plan loses; or null

public record Request(
    List<Change> changes, @Nullable String summary, List<String> hints, @Nullable String loss) {
  public static Request of(Change change) {
    return of(List.of(change));
  }

  static Request of(List<Change> changes) {
    return new Request(changes, null, List.of(), null);
  }

  public Request saying(String sentence) {
    return new Request(changes, sentence, hints, loss);
  }

  /// The same with further hints.
  Request hinting(String... lines) {
    return new Request(
        changes, summary, Stream.concat(hints.stream(), Stream.of(lines)).toList(), loss);
  }

  Request losing(String sentence) {
    return new Request(changes, summary, hints, sentence);
  }
}
