package io.lumeo.audit;

import io.lumeo.state.StateDatabase;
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
final class AuditLogVerifier {
  private static final int HASH_BATCH_SIZE = 100;

  private final AuditLogLocation location;
  private final Optional<AuditIndex> index;
  private final AuditIndex.Head head;
  private final long firstIndexed;
  private final Map<Long, String> anchored;
  private final AuditIntentTracker intents = new AuditIntentTracker();
  private Map<Long, String> indexed = Map.of();

  private long sequence;
  private String hash = AuditIndex.Head.NONE.hash();
  private long unfinishedBytes;
  private Path lastFile;
  private long lastLine;

  private AuditLogVerifier(AuditLogLocation location, Optional<AuditIndex> index)
      throws IOException {
    this.location = location;
    this.index = index;
    // Read before the files: records written meanwhile have no witness yet, and need none.
    this.head = index.map(AuditIndex::head).orElse(AuditIndex.Head.NONE);
    this.firstIndexed = index.map(AuditIndex::first).orElse(0L);
    this.anchored =
        location.anchor().isPresent() ? new AuditAnchor(location.anchor().get()).read() : Map.of();
    this.lastFile = location.file();
  }

  /// Checks twice before reporting damage, since the writer may rotate the file meanwhile.
  /// Tampering shows both times.
  static AuditChainStatus verify(AuditLogLocation location, Optional<StateDatabase> state)
      throws IOException {
    var first = new AuditLogVerifier(location, state.map(AuditIndex::view)).run();
    return first instanceof AuditChainStatus.Broken
        ? new AuditLogVerifier(location, state.map(AuditIndex::view)).run()
        : first;
  }

  private AuditChainStatus run() throws IOException {
    List<AuditSegment> segments = AuditSegment.all(location.file());
    for (var segment : segments) {
      var broken = verifyNext(segment);
      if (broken.isPresent()) {
        return broken.get();
      }
    }
    var witnessed =
        Math.max(head.sequence(), anchored.keySet().stream().mapToLong(n -> n).max().orElse(0));
    if (witnessed > sequence) {
      return new AuditChainStatus.Broken(
          lastFile,
          lastLine + 1,
          "is missing: the log ends at record %d, expected %d".formatted(sequence, witnessed));
    }
    return new AuditChainStatus.Intact(
        sequence, sequence - witnessed, unfinishedBytes, intents.list());
  }

  private Optional<AuditChainStatus> verifyNext(AuditSegment segment) throws IOException {
    lastFile = segment.file();
    lastLine = 0;
    if (segment.first().isPresent() && segment.first().get() != sequence + 1) {
      return broken(
          "is record %d according to the file name, expected %d"
              .formatted(segment.first().get(), sequence + 1));
    }
    try (var lines = new AuditLineReader(segment.file())) {
      for (var line = lines.next();
          line.terminated() || line.bytes().length > 0;
          line = lines.next()) {
        if (!line.terminated() && isUnfinished(segment)) {
          unfinishedBytes = line.bytes().length;
          return Optional.empty();
        }
        var broken = line.terminated() ? verifyNext(line.bytes()) : broken("is truncated");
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

  private Optional<AuditChainStatus> verifyNext(byte[] line) {
    var link = AuditLineCodec.link(line);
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
      intents.accept(AuditLineCodec.read(new String(line, StandardCharsets.UTF_8)));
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
      indexed = index.get().hashes(number, HASH_BATCH_SIZE);
    }
    return indexed.getOrDefault(number, otherwise);
  }

  private Optional<AuditChainStatus> broken(String problem) {
    return Optional.of(new AuditChainStatus.Broken(lastFile, lastLine + 1, problem));
  }
}
