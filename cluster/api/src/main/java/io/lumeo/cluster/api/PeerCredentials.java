package io.lumeo.cluster.api;

import io.lumeo.cluster.protocol.Peer;
import io.lumeo.http.Authenticator;
import io.lumeo.http.Caller;
import io.lumeo.http.HttpProblem;
import io.lumeo.http.Request;
import io.lumeo.http.Role;
import io.lumeo.problem.ProblemCode;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Authenticates node API clients by administrator certificate or trusted address.
///
/// @param peer the client identity from the TLS handshake
record PeerCredentials(Peer peer, List<String> trustedAddresses) {
  Authenticator authenticator() {
    return new Authenticator(
        List.of(this::byCertificate, this::byAddress), PeerCredentials::refusal);
  }

  private Optional<Caller> byCertificate(Request request) {
    return peer.role() == Peer.Role.ADMIN
        ? administrator(Caller.Via.CERTIFICATE, request)
        : Optional.empty();
  }

  private Optional<Caller> byAddress(Request request) {
    boolean isTrusted =
        peer.role() == Peer.Role.ANONYMOUS
            && trustedAddresses.contains(peer.id())
            && Authenticator.hasKnownHost(request, Set.of());
    return isTrusted ? administrator(Caller.Via.ADDRESS, request) : Optional.empty();
  }

  /// Rejects requests from web pages, which inherit the browser's address and certificate. `Origin`
  /// identifies their writes and `Sec-Fetch-Site` their reads, which matter too: a heap profile
  /// pauses the node.
  private Optional<Caller> administrator(Caller.Via via, Request request) {
    var headers = request.headers();
    boolean isFromPage =
        headers.find("Origin").isPresent()
            || !headers.find("Sec-Fetch-Site").orElse("none").equals("none");
    return isFromPage
        ? Optional.empty()
        : Optional.of(new Caller(peer.id(), Role.ADMINISTRATOR, via, request.address()));
  }

  private static HttpProblem refusal() {
    return new HttpProblem(
        ProblemCode.DENIED,
        "administrator access required; use HTTPS with an administrator's certificate, or"
            + " an address in 'api_trusted_addresses'");
  }
}
