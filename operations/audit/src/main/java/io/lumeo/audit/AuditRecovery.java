package io.lumeo.audit;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Scans the audit log for unindexed records and crash damage, on opening and after others have
/// appended. Indexed records are not read again.
///
/// The file is written before the witnesses, so a crash can leave a partial last line, or a last
/// line that no witness knows. Anything else is not from a crash.
final class AuditRecovery {
  private final Path current;
  private final Reindexer reindexer;

  private AuditIndex.Head end = AuditIndex.Head.NONE;
  private AuditIndex.Head witnessedEnd;
  private Optional<Long> invalidAt = Optional.empty();
  private boolean invalidHasEnd;
  private long firstOfCurrent;

  /// Receives each line that continues the chain but is not indexed.
  interface Reindexer {
    void reindex(String line) throws IOException;
  }

  /// The result of a scan.
  ///
  /// @param end the last record in the files
  /// @param witnessedEnd the end of the chain that continues from the last indexed record
  /// @param tornAt the offset of trailing garbage in the current file
  /// @param firstOfCurrent the number of the current file's first record, or 0 if it has none
  record ScanResult(
      AuditIndex.Head end,
      AuditIndex.Head witnessedEnd,
      Optional<Long> tornAt,
      long firstOfCurrent) {}

  private AuditRecovery(Path current, AuditIndex.Head known, Reindexer reindexer) {
    this.current = current;
    this.witnessedEnd = known;
    this.reindexer = reindexer;
  }

  static ScanResult scan(Path current, AuditIndex.Head known, Reindexer reindexer)
      throws IOException {
    var recovery = new AuditRecovery(current, known, reindexer);
    var segments = AuditSegment.all(current);
    for (int i = 0; i < segments.size(); i++) {
      if (!isIndexed(segments, i, known)) {
        recovery.read(segments.get(i), known.sequence());
      }
    }
    return recovery.found(known);
  }

  /// A segment is fully indexed if the next one starts with an indexed record.
  private static boolean isIndexed(List<AuditSegment> segments, int at, AuditIndex.Head known) {
    return at + 1 < segments.size()
        && segments.get(at + 1).first().filter(next -> next <= known.sequence()).isPresent();
  }

  private void read(AuditSegment segment, long known) throws IOException {
    var from = AuditLineReader.lastUpTo(segment.file(), known);
    if (from > 0 && segment.file().equals(current)) {
      firstOfCurrent = first(current);
    }
    try (var lines = new AuditLineReader(segment.file(), from)) {
      for (var line = lines.next();
          line.terminated() || line.bytes().length > 0;
          line = lines.next()) {
        var link = line.link();
        if (link.isPresent()) {
          follow(link.get(), line, segment);
        } else {
          invalidHasEnd = line.terminated();
          if (segment.file().equals(current) && invalidAt.isEmpty()) {
            invalidAt = Optional.of(line.offset());
          }
        }
      }
    }
  }

  /// The number of the first record of a file that has one.
  private static long first(Path file) throws IOException {
    try (var lines = new AuditLineReader(file)) {
      for (var line = lines.next(); line.terminated(); line = lines.next()) {
        var link = line.link();
        if (link.isPresent()) {
          return link.get().sequence();
        }
      }
    }
    return 0;
  }

  private void follow(
      AuditLineCodec.ChainLink link, AuditLineReader.Line line, AuditSegment segment)
      throws IOException {
    invalidAt = Optional.empty(); // garbage followed by a record is not a torn tail
    end = new AuditIndex.Head(link.sequence(), link.hash());
    if (segment.file().equals(current) && firstOfCurrent == 0) {
      firstOfCurrent = link.sequence();
    }
    if (link.sequence() == witnessedEnd.sequence() + 1
        && link.previousHash().equals(witnessedEnd.hash())) {
      reindexer.reindex(line.text());
      witnessedEnd = end;
    }
  }

  /// Trailing garbage is cut off if a crash could have left it. A damaged line that the state file
  /// knows was tampered with: it stays, unless no new line could follow it.
  private ScanResult found(AuditIndex.Head known) {
    var isTorn = end.sequence() >= known.sequence() || !invalidHasEnd;
    return new ScanResult(end, witnessedEnd, isTorn ? invalidAt : Optional.empty(), firstOfCurrent);
  }
}
