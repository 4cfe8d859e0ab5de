package io.lumeo.storage.iostat;

import java.util.List;
import java.util.stream.Stream;

/// One reading of a system's I/O counters.
///
/// @param notes says which figures are missing, and why
/// @param refreshSeconds how often the system updates its counters; 0 if continuously
public record IoSample(List<IoSource> sources, List<String> notes, int refreshSeconds) {
  /// The sample of a system that counts no I/O itself.
  public static final IoSample EMPTY = of(List.of());

  public IoSample {
    sources = List.copyOf(sources);
    notes = List.copyOf(notes);
  }

  /// Returns a sample of current counters.
  public static IoSample of(List<IoSource> sources) {
    return new IoSample(sources, List.of(), 0);
  }

  /// Returns a sample that only says why counters are missing.
  public static IoSample missing(String reason) {
    return new IoSample(List.of(), List.of(reason), 0);
  }

  /// Returns the sources and notes of both samples.
  public IoSample plus(IoSample other) {
    return new IoSample(
        Stream.concat(sources.stream(), other.sources.stream()).toList(),
        Stream.concat(notes.stream(), other.notes.stream()).toList(),
        Math.max(refreshSeconds, other.refreshSeconds));
  }
}
