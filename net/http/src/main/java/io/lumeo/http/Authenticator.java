package io.lumeo.http;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/// Identifies the [Caller] of a request from the credentials that a server accepts: tokens,
/// sessions, client certificates or trusted addresses. [Route#admit] then authorizes the caller.
/// Thread-safe if the verifiers are.
///
/// @param verifiers are tried in order
/// @param refusal tells a client without valid credentials how to authenticate
public record Authenticator(List<Verifier> verifiers, Supplier<HttpProblem> refusal) {
  private static final Pattern LITERAL_HOST = Pattern.compile("localhost|[\\d.]+|\\[[0-9a-f:.]+]");

  /// Verifies one kind of credential.
  @FunctionalInterface
  public interface Verifier {
    /// The caller; empty if the request has no valid credential of this kind.
    ///
    /// @throws HttpProblem to refuse the request without trying other kinds
    Optional<Caller> verify(Request request) throws HttpProblem;
  }

  /// Returns the caller, if the credentials are valid. From then on the connection counts against
  /// the caller's [limit][HttpLimits#perAccount].
  ///
  /// @throws HttpProblem if a verifier rejects the request
  public Optional<Caller> find(Request request) throws HttpProblem {
    for (var verifier : verifiers) {
      var caller = verifier.verify(request);
      if (caller.isPresent()) {
        request.exchange().authenticated(caller.get().via() + " " + caller.get().name());
        return caller;
      }
    }
    return Optional.empty();
  }

  /// Like [#find], but requires a caller.
  ///
  /// @throws HttpProblem if there are no valid credentials
  public Caller identify(Request request) throws HttpProblem {
    return find(request).orElseThrow(refusal);
  }

  /// Whether `Host` is an IP address, `localhost` or one of the lower-case `names`. An attacker can
  /// point any other name at this machine (DNS rebinding).
  public static boolean hasKnownHost(Request request, Set<String> names) {
    var host = request.authority().replaceFirst(":\\d+$", "").toLowerCase(Locale.ROOT);
    return names.contains(host) || LITERAL_HOST.matcher(host).matches();
  }
}
