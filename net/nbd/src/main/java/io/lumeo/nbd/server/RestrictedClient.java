package io.lumeo.nbd.server;

import io.lumeo.block.StorageException;
import io.lumeo.block.linux.PeerProcess.PeerCredentials;
import io.lumeo.block.linux.UserDatabase;
import io.lumeo.nbd.NbdGrant;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/// A client that may use only the exports that were granted to it.
///
/// @param description its name in error messages
/// @param principals its identities, as in [NbdGrant#principal]
record RestrictedClient(String description, Set<String> principals) {
  /// Asks the user database, which may hang.
  static RestrictedClient of(PeerCredentials peer) {
    var user = UserDatabase.userName(peer.uid());
    return new RestrictedClient(
        "user " + user, Set.of("user:" + user, "group:" + UserDatabase.groupName(peer.gid())));
  }

  /// The key identifies the client. Its name could be given to another client after a revocation.
  static RestrictedClient of(X509Certificate certificate) {
    try {
      var hash =
          MessageDigest.getInstance("SHA-256").digest(certificate.getPublicKey().getEncoded());
      return new RestrictedClient(
          "this certificate", Set.of("key:" + HexFormat.of().formatHex(hash)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this JDK has no SHA-256", e);
    }
  }

  /// Selects this client's grants that have not expired.
  Stream<NbdGrant> valid(List<NbdGrant> grants) {
    var now = Instant.now();
    return own(grants).filter(grant -> !grant.isExpired(now));
  }

  /// Finds the grant for an export name or UUID. The error does not reveal which exports exist.
  ///
  /// @param notGranted creates the error if there is not even an expired grant
  NbdGrant require(
      List<NbdGrant> grants, String name, Function<String, StorageException> notGranted)
      throws StorageException {
    var named =
        own(grants)
            .filter(grant -> grant.export().equals(name) || grant.uuid().equals(name))
            .toList();
    if (named.isEmpty()) {
      throw notGranted.apply(
          "%s has no access to '%s'; grant that volume on the server".formatted(description, name));
    }
    return valid(named)
        .findFirst()
        .orElseThrow(() ->
            new StorageException.Denied(
                "the certificate of %s expired at %s, and the server's date is %s; renew it, or correct the clock"
                    .formatted(
                        named.getFirst().grantee(),
                        named.getFirst().expires(),
                        LocalDate.now(ZoneOffset.UTC))));
  }

  private Stream<NbdGrant> own(List<NbdGrant> grants) {
    return grants.stream().filter(grant -> principals.contains(grant.principal()));
  }
}
