package io.lumeo.rest;

import io.lumeo.accounts.AccountService;
import io.lumeo.accounts.ExternalIdentity;
import io.lumeo.accounts.GroupRoleMapping;
import io.lumeo.accounts.LoginResult;
import io.lumeo.accounts.oidc.OidcCallback;
import io.lumeo.accounts.oidc.OidcClient;
import io.lumeo.accounts.oidc.OidcException;
import io.lumeo.accounts.oidc.OidcIdentity;
import io.lumeo.accounts.oidc.OidcLoginAttempt;
import io.lumeo.block.StorageException;
import io.lumeo.http.HttpProblemException;
import io.lumeo.http.RequestContext;
import io.lumeo.problem.ProblemCode;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.URI;
import java.security.SecureRandom;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;

/// Logs users in through an OIDC provider.
///
/// The provider redirects to a console page, which posts the result like a password. The request is
/// therefore same-origin, the cookie is never needed cross-site, and the normal login protections
/// apply.
///
/// Thread-safe.
final class OidcLoginFlow {
  /// The console page that the provider redirects to.
  static final String CALLBACK_PATH = "/log-in";

  /// The allowed origins. Plain HTTP from another machine could be intercepted.
  private static final Pattern ORIGIN =
      Pattern.compile("https://[^/]+|http://(?:localhost|127\\.0\\.0\\.1|\\[::1])(?::\\d+)?");

  private static final SecureRandom RANDOM = new SecureRandom();
  private static final Logger LOG = System.getLogger(OidcLoginFlow.class.getName());

  /// The maximum number of stored provider tokens. Without one, the provider asks the user to
  /// confirm a logout.
  private static final int MAX_STORED_TOKENS = 1000;

  private final String name;
  private final OidcClient provider;
  private final GroupRoleMapping roles;
  private final Map<String, String> tokens =
      Collections.synchronizedMap(
          new LinkedHashMap<>() {
            @Override
            protected boolean removeEldestEntry(Map.Entry<String, String> eldest) {
              return size() > MAX_STORED_TOKENS;
            }
          });

  /// @param name the provider's display name
  /// @param roles maps its groups to roles
  OidcLoginFlow(String name, OidcClient provider, GroupRoleMapping roles) {
    this.name = name;
    this.provider = provider;
    this.roles = roles;
  }

  String name() {
    return name;
  }

  /// The redirect to the provider.
  ///
  /// @param secret stored in the browser until the callback
  record LoginRedirect(URI address, String secret) {}

  LoginRedirect begin(RequestContext call) throws HttpProblemException, StorageException {
    var attempt = OidcLoginAttempt.begin(RANDOM);
    try {
      return new LoginRedirect(provider.loginUrl(attempt, redirectUri(call)), attempt.secret());
    } catch (OidcException e) {
      throw problem(e);
    }
  }

  /// Completes a login after the callback.
  ///
  /// @param secret the secret from the browser's cookie, if any
  LoginResult logIn(
      AccountService accounts, OidcCallback reply, Optional<String> secret, RequestContext call)
      throws IOException {
    var token = new AtomicReference<String>();
    var logIn =
        accounts.logIn(
            () -> {
              var identity = identify(reply, secret, call);
              token.set(identity.token());
              return toExternalIdentity(identity);
            },
            call.caller().from());
    if (logIn instanceof LoginResult.Success(_, var session)) {
      tokens.put(session, token.get());
    }
    return logIn;
  }

  private OidcIdentity identify(OidcCallback reply, Optional<String> secret, RequestContext call)
      throws HttpProblemException, StorageException {
    var attempt =
        secret
            .flatMap(OidcLoginAttempt::of)
            .orElseThrow(() ->
                new HttpProblemException(
                    ProblemCode.UNAUTHORIZED,
                    "no login is in progress in this browser; enable cookies and start again"));
    try {
      return provider.completeLogin(attempt, reply, redirectUri(call));
    } catch (OidcException e) {
      LOG.log(Level.WARNING, "OIDC login failed with provider " + name, e);
      throw problem(e);
    }
  }

  private ExternalIdentity toExternalIdentity(OidcIdentity identity) {
    return new ExternalIdentity(
        provider.issuer().toString(),
        identity.subject(),
        identity.name(),
        roles.highestRole(identity.groups()).orElse(null));
  }

  /// The provider's logout URL, if it is available.
  ///
  /// @param session the secret of the ended session
  Optional<URI> logoutUri(String session, RequestContext call) {
    var token = tokens.remove(session);
    try {
      return provider.logoutUrl(token, origin(call).resolve("/"));
    } catch (OidcException | StorageException e) {
      LOG.log(
          Level.WARNING,
          "A user was logged out of Lumeo, but could not be logged out of OIDC provider " + name,
          e);
      return Optional.empty();
    }
  }

  /// The redirect URI on the request's host name, which has already been validated. The provider
  /// has its own allowlist.
  private static URI redirectUri(RequestContext call) throws StorageException {
    return origin(call).resolve(CALLBACK_PATH);
  }

  private static URI origin(RequestContext call) throws StorageException {
    var origin = call.headers().find("Origin").orElse("");
    if (!ORIGIN.matcher(origin).matches()) {
      throw new StorageException.Unsupported(
          "OIDC login cannot redirect to '%s'; open the console over HTTPS".formatted(origin));
    }
    return URI.create(origin);
  }

  private static HttpProblemException problem(OidcException failure) {
    var message = String.valueOf(failure.getMessage());
    return switch (failure) {
      case OidcException.LoginRejectedException _ ->
          new HttpProblemException(ProblemCode.UNAUTHORIZED, message);
      case OidcException.ProviderUnavailableException _ ->
          new HttpProblemException(
              ProblemCode.PROVIDER_UNAVAILABLE,
              message + "; try again later, or log in with a password");
    };
  }
}
