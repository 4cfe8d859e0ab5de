package io.lumeo.cluster.network;

import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.status.EnrolledPeer;
import io.lumeo.common.Sha256;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.security.DigestException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/// The revoked certificates known to a node. The list only grows, and is persisted so that it
/// applies after a restart without masters.
///
/// The file's first line is the SHA-256 of the rest; each further line has a peer's role, id and
/// count. Thread-safe.
final class RevocationList {
  private static final System.Logger LOG = System.getLogger(RevocationList.class.getName());

  private final CredentialsDirectory directory;
  private final String file;
  private final Map<PeerIdentity, Integer> counts = new ConcurrentHashMap<>();
  private volatile long saved;

  private RevocationList(CredentialsDirectory directory, String file) {
    this.file = file;
    this.directory = directory;
  }

  /// Treats a damaged file as empty; the masters resend the list.
  static RevocationList load(CredentialsDirectory directory, String file) {
    var list = new RevocationList(directory, file);
    if (directory.has(file)) {
      try {
        list.add(directory.read(file, RevocationList::parse));
        list.saved = total(list.counts);
      } catch (IOException e) {
        LOG.log(
            Level.WARNING,
            "cannot read the revocation list in %s; fetching it again".formatted(directory.path()));
        LOG.log(Level.DEBUG, "cause of the read failure", e);
      }
    }
    return list;
  }

  boolean isRevoked(CertificateSubject subject) {
    return subject.revocations() < count(subject.peer());
  }

  int count(PeerIdentity peer) {
    return counts.getOrDefault(peer, 0);
  }

  /// Takes effect at once, and never blocks.
  void add(List<EnrolledPeer> enrolled) {
    enrolled.stream()
        .filter(each -> each.revocations() > 0)
        .forEach(each -> counts.merge(each.peer(), each.revocations(), Math::max));
  }

  List<EnrolledPeer> all() {
    return counts.entrySet().stream()
        .map(it -> new EnrolledPeer(it.getKey(), it.getValue()))
        .toList();
  }

  /// How many revocations the file has.
  long saved() {
    return saved;
  }

  /// Does nothing if the file has all.
  synchronized void save() throws IOException {
    var now = Map.copyOf(counts);
    if (total(now) == saved) {
      return;
    }
    var lines =
        now.entrySet().stream()
            .map(it -> it.getKey().role() + " " + it.getKey().id() + " " + it.getValue() + "\n")
            .sorted()
            .collect(Collectors.joining());
    directory.write(file, Sha256.hex(lines) + "\n" + lines);
    saved = total(now);
  }

  private static List<EnrolledPeer> parse(String text) throws DigestException {
    var parts = text.split("\n", 2);
    if (parts.length < 2 || !parts[0].equals(Sha256.hex(parts[1]))) {
      throw new DigestException("its checksum does not match");
    }
    return parts[1]
        .lines()
        .map(line -> line.split(" ", 3))
        .map(fields ->
            new EnrolledPeer(
                new PeerIdentity(PeerIdentity.Role.valueOf(fields[0]), fields[1]),
                Integer.parseInt(fields[2])))
        .toList();
  }

  private static long total(Map<PeerIdentity, Integer> counts) {
    return counts.values().stream().mapToLong(Integer::longValue).sum();
  }
}
