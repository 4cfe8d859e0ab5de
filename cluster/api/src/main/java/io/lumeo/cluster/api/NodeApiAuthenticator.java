package io.lumeo.cluster.api;

import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.http.CallerIdentity;
import io.lumeo.http.HttpProblemException;
import io.lumeo.http.HttpServerRequest;
import io.lumeo.http.RequestAuthenticator;
import io.lumeo.http.UserRole;
import io.lumeo.problem.ProblemCode;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Authenticates node API clients by administrator certificate or trusted address.
///
/// @param peer the client identity from the TLS handshake
record NodeApiAuthenticator(PeerIdentity peer, List<String> trustedAddresses) {
  /// Either one stands for both: the same users have both, and `curl localhost` may use either.
  private static final Set<String> LOCALHOST = Set.of("127.0.0.1", "0:0:0:0:0:0:0:1");

  RequestAuthenticator authenticator() {
    return new RequestAuthenticator(
        List.of(this::byCertificate, this::byAddress), NodeApiAuthenticator::denied);
  }

  private Optional<CallerIdentity> byCertificate(HttpServerRequest request) {
    return peer.role() == PeerIdentity.Role.ADMIN
        ? administrator(CallerIdentity.AuthMethod.CERTIFICATE, request)
        : Optional.empty();
  }

  private Optional<CallerIdentity> byAddress(HttpServerRequest request) {
    boolean isTrusted =
        peer.role() == PeerIdentity.Role.ANONYMOUS
            && isTrusted(peer.id())
            && RequestAuthenticator.hasKnownHost(request, Set.of());
    return isTrusted ? administrator(CallerIdentity.AuthMethod.ADDRESS, request) : Optional.empty();
  }

  private boolean isTrusted(String address) {
    return LOCALHOST.contains(address)
        ? trustedAddresses.stream().anyMatch(LOCALHOST::contains)
        : trustedAddresses.contains(address);
  }

  /// Rejects requests from web pages, which inherit the browser's address and certificate. `Origin`
  /// identifies their writes and `Sec-Fetch-Site` their reads, which matter too: a heap profile
  /// pauses the node.
  private Optional<CallerIdentity> administrator(
      CallerIdentity.AuthMethod via, HttpServerRequest request) {
    var headers = request.headers();
    boolean isFromPage =
        headers.find("Origin").isPresent()
            || !headers.find("Sec-Fetch-Site").orElse("none").equals("none");
    return isFromPage
        ? Optional.empty()
        : Optional.of(
            new CallerIdentity(peer.id(), UserRole.ADMINISTRATOR, via, request.address()));
  }

  private static HttpProblemException denied() {
    return new HttpProblemException(
        ProblemCode.DENIED,
        "administrator access required; use HTTPS with an administrator's certificate, or"
            + " an address in 'api_trusted_addresses'");
  }
}
