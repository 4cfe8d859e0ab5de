package io.lumeo.http;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/// Identifies the [CallerIdentity] of a request from the credentials that a server accepts: tokens,
/// sessions, client certificates or trusted addresses. [ApiRoute#authorize] then authorizes the
/// caller. Thread-safe if the verifiers are.
///
/// @param verifiers are tried in order
/// @param challenge tells a client without valid credentials how to authenticate
public record RequestAuthenticator(
    List<CredentialVerifier> verifiers, Supplier<HttpProblemException> challenge) {
  private static final Pattern LITERAL_HOST = Pattern.compile("localhost|[\\d.]+|\\[[0-9a-f:.]+]");

  /// Verifies one kind of credential.
  @FunctionalInterface
  public interface CredentialVerifier {
    /// The caller; empty if the request has no valid credential of this kind.
    ///
    /// @throws HttpProblemException to refuse the request without trying other kinds
    Optional<CallerIdentity> verify(HttpServerRequest request) throws HttpProblemException;
  }

  /// Returns the caller, if the credentials are valid. From then on the connection counts against
  /// the caller's [limit][HttpLimits#perAccount].
  ///
  /// @throws HttpProblemException if a verifier rejects the request
  public Optional<CallerIdentity> find(HttpServerRequest request) throws HttpProblemException {
    for (var verifier : verifiers) {
      var caller = verifier.verify(request);
      if (caller.isPresent()) {
        request.exchange().markAuthenticated(caller.get().via() + " " + caller.get().name());
        return caller;
      }
    }
    return Optional.empty();
  }

  /// Like [#find], but requires a caller.
  ///
  /// @throws HttpProblemException if there are no valid credentials
  public CallerIdentity authenticate(HttpServerRequest request) throws HttpProblemException {
    return find(request).orElseThrow(challenge);
  }

  /// Whether `Host` is an IP address, `localhost` or one of the lower-case `names`. An attacker can
  /// point any other name at this machine (DNS rebinding).
  public static boolean hasKnownHost(HttpServerRequest request, Set<String> names) {
    var host = request.authority().replaceFirst(":\\d+$", "").toLowerCase(Locale.ROOT);
    return names.contains(host) || LITERAL_HOST.matcher(host).matches();
  }
}
