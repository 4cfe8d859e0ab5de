package io.lumeo.audit;

import io.lumeo.state.Database;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Verifies the audit log's hash chain against its witnesses, the state file and the anchor. Finds
/// any change, cut, insertion or swap, and names the first bad line.
///
/// The chain alone shows changes in the middle; only the witnesses show a cut end or a rewritten
/// tail.
final class AuditCheck {
  private static final int WITNESSES_AT_ONCE = 100;

  private final AuditLocation place;
  private final Optional<AuditIndex> index;
  private final AuditIndex.Head head;
  private final long firstIndexed;
  private final Map<Long, String> anchored;
  private final OpenIntents intents = new OpenIntents();
  private Map<Long, String> indexed = Map.of();

  private long sequence;
  private String hash = AuditIndex.Head.NONE.hash();
  private long unfinishedBytes;
  private Path lastFile;
  private long lastLine;

  private AuditCheck(AuditLocation place, Optional<AuditIndex> index) throws IOException {
    this.place = place;
    this.index = index;
    // Read before the files: records written meanwhile have no witness yet, and need none.
    this.head = index.map(AuditIndex::head).orElse(AuditIndex.Head.NONE);
    this.firstIndexed = index.map(AuditIndex::first).orElse(0L);
    this.anchored =
        place.anchor().isPresent() ? new AuditAnchor(place.anchor().get()).read() : Map.of();
    this.lastFile = place.file();
  }

  /// Checks twice before reporting damage, since the writer may rotate the file meanwhile.
  /// Tampering shows both times.
  static Verification of(AuditLocation place, Optional<Database> state) throws IOException {
    var first = new AuditCheck(place, state.map(AuditIndex::view)).run();
    return first instanceof Verification.Broken
        ? new AuditCheck(place, state.map(AuditIndex::view)).run()
        : first;
  }

  private Verification run() throws IOException {
    List<AuditSegment> segments = AuditSegment.all(place.file());
    for (var segment : segments) {
      var broken = follow(segment);
      if (broken.isPresent()) {
        return broken.get();
      }
    }
    var witnessed =
        Math.max(head.sequence(), anchored.keySet().stream().mapToLong(n -> n).max().orElse(0));
    if (witnessed > sequence) {
      return new Verification.Broken(
          lastFile,
          lastLine + 1,
          "is missing: the log ends at record %d, expected %d".formatted(sequence, witnessed));
    }
    return new Verification.Intact(sequence, sequence - witnessed, unfinishedBytes, intents.list());
  }

  private Optional<Verification> follow(AuditSegment segment) throws IOException {
    lastFile = segment.file();
    lastLine = 0;
    if (segment.first().isPresent() && segment.first().get() != sequence + 1) {
      return broken(
          "is record %d according to the file name, expected %d"
              .formatted(segment.first().get(), sequence + 1));
    }
    try (var lines = new AuditLines(segment.file())) {
      for (var line = lines.next(); line.ended() || line.bytes().length > 0; line = lines.next()) {
        if (!line.ended() && isUnfinished(segment)) {
          unfinishedBytes = line.bytes().length;
          return Optional.empty();
        }
        var broken = line.ended() ? follow(line.bytes()) : broken("is truncated");
        if (broken.isPresent()) {
          return broken;
        }
        lastLine++;
      }
    }
    return Optional.empty();
  }

  /// A partial line is a crash's leftover, unless a witness knows the whole line.
  private boolean isUnfinished(AuditSegment segment) {
    return segment.first().isEmpty()
        && head.sequence() <= sequence
        && !anchored.containsKey(sequence + 1);
  }

  private Optional<Verification> follow(byte[] line) {
    var link = AuditLine.link(line);
    if (link.isEmpty()) {
      return broken("was changed: hash mismatch");
    }
    var found = link.get();
    if (found.sequence() != sequence + 1) {
      return broken("is record %d, expected %d".formatted(found.sequence(), sequence + 1));
    }
    if (!found.previousHash().equals(hash)) {
      return broken("does not match the hash of the previous record");
    }
    if (!found.hash().equals(indexedHash(found.sequence(), found.hash()))) {
      return broken("does not match the state database's hash of record " + found.sequence());
    }
    if (!found.hash().equals(anchored.getOrDefault(found.sequence(), found.hash()))) {
      return broken("does not match the anchor's hash of record " + found.sequence());
    }
    try {
      intents.see(AuditLine.read(new String(line, StandardCharsets.UTF_8)));
    } catch (IllegalArgumentException e) {
      return broken("cannot be read: " + e.getMessage());
    }
    sequence = found.sequence();
    hash = found.hash();
    return Optional.empty();
  }

  private String indexedHash(long number, String otherwise) {
    if (index.isEmpty() || number < firstIndexed || number > head.sequence()) {
      return otherwise;
    }
    if (!indexed.containsKey(number)) {
      indexed = index.get().hashes(number, WITNESSES_AT_ONCE);
    }
    return indexed.getOrDefault(number, otherwise);
  }

  private Optional<Verification> broken(String problem) {
    return Optional.of(new Verification.Broken(lastFile, lastLine + 1, problem));
  }
}
