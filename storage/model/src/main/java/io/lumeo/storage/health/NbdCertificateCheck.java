package io.lumeo.storage.health;

import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.naming.VolumeTags;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/// Reports NBD certificates from 30 days before they expire.
public final class NbdCertificateCheck {
  private static final Duration NOTICE = Duration.ofDays(30);

  private NbdCertificateCheck() {}

  /// Checks the expiry of client certificates, and reports at most one problem for each client,
  /// about its earliest grant.
  public static List<Problem> ofClients(Inventory inventory) {
    var earliest = new TreeMap<String, Instant>();
    for (var volume : inventory.volumes()) {
      for (var grant : volume.grants()) {
        if (grant.expires() != null && !VolumeTags.isInTrash(volume.tags())) {
          earliest.merge(grant.grantee(), grant.expires(), (a, b) -> a.isBefore(b) ? a : b);
        }
      }
    }
    return earliest.entrySet().stream()
        .flatMap(client ->
            check(
                client.getKey(),
                client.getValue(),
                inventory.takenAt(),
                "Repeat one of the client's grants with --renew, and copy client-cert.pem to the client. If it is no longer used, revoke its grants.")
                .stream())
        .toList();
  }

  /// Checks a server's certificate from an external CA. Lumeo renews those of its own CA.
  public static Optional<Problem> ofServer(String server, Instant expires, Instant now) {
    return check(
        server,
        expires,
        now,
        "Replace nbd-tls/server-cert.pem in the server's directory; no restart is needed.");
  }

  private static Optional<Problem> check(
      String holder, Instant expires, Instant now, String instruction) {
    if (now.plus(NOTICE).isBefore(expires)) {
      return Optional.empty();
    }
    var detail =
        "the NBD certificate of %s %s at %s"
            .formatted(holder, now.isAfter(expires) ? "expired" : "expires", expires);
    return Optional.of(
        Problem.of(ProblemCode.NBD_CERTIFICATE_EXPIRING, "", detail)
            .withSubject(holder, "")
            .withRemedies(List.of(Remedy.manual(instruction))));
  }
}
