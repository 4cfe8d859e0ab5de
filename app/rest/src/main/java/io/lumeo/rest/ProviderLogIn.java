package io.lumeo.rest;

import io.lumeo.accounts.Accounts;
import io.lumeo.accounts.ExternalIdentity;
import io.lumeo.accounts.GroupRoles;
import io.lumeo.accounts.LogIn;
import io.lumeo.accounts.oidc.Attempt;
import io.lumeo.accounts.oidc.Identity;
import io.lumeo.accounts.oidc.Provider;
import io.lumeo.accounts.oidc.ProviderException;
import io.lumeo.accounts.oidc.ProviderReply;
import io.lumeo.block.StorageException;
import io.lumeo.http.Call;
import io.lumeo.http.HttpProblem;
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

/// Logs users in through an OpenID provider.
///
/// The provider redirects to a console page, which posts the result as it would a password. So the
/// request always comes from our own page, the cookie is never needed cross-site, and the usual
/// log-in protections apply.
///
/// Safe for use by several threads.
final class ProviderLogIn {
  /// The page of the console to which the provider sends people back.
  static final String PAGE = "/log-in";

  /// How a browser calls us. What comes by http from beyond this machine could be read on the way.
  private static final Pattern ORIGIN =
      Pattern.compile("https://[^/]+|http://(?:localhost|127\\.0\\.0\\.1|\\[::1])(?::\\d+)?");

  private static final SecureRandom RANDOM = new SecureRandom();
  private static final Logger LOG = System.getLogger(ProviderLogIn.class.getName());

  /// Of how many sessions the provider's token is kept. Without it the provider asks people whether
  /// they mean it.
  private static final int MOST_KEPT = 1000;

  private final String name;
  private final Provider provider;
  private final GroupRoles roles;
  private final Map<String, String> tokens =
      Collections.synchronizedMap(
          new LinkedHashMap<>() {
            @Override
            protected boolean removeEldestEntry(Map.Entry<String, String> eldest) {
              return size() > MOST_KEPT;
            }
          });

  /// @param name of the provider, as people know it
  /// @param roles that its groups have here
  ProviderLogIn(String name, Provider provider, GroupRoles roles) {
    this.name = name;
    this.provider = provider;
    this.roles = roles;
  }

  String name() {
    return name;
  }

  /// What a browser needs to go there.
  ///
  /// @param secret that it keeps until it is back
  record Begun(URI address, String secret) {}

  Begun begin(Call call) throws HttpProblem, StorageException {
    var attempt = Attempt.begin(RANDOM);
    try {
      return new Begun(provider.begin(attempt, back(call)), attempt.secret());
    } catch (ProviderException e) {
      throw problem(e);
    }
  }

  /// Logs in who has come back.
  ///
  /// @param secret that the browser has kept, if it has one
  LogIn logIn(Accounts accounts, ProviderReply reply, Optional<String> secret, Call call)
      throws IOException {
    var token = new AtomicReference<String>();
    var logIn =
        accounts.logIn(
            () -> {
              var person = identify(reply, secret, call);
              token.set(person.token());
              return vouched(person);
            },
            call.caller().from());
    if (logIn instanceof LogIn.Done(_, var session)) {
      tokens.put(session, token.get());
    }
    return logIn;
  }

  private Identity identify(ProviderReply reply, Optional<String> secret, Call call)
      throws HttpProblem, StorageException {
    var attempt =
        secret
            .flatMap(Attempt::of)
            .orElseThrow(() ->
                new HttpProblem(
                    ProblemCode.UNAUTHORIZED,
                    "this browser has begun no log-in, or has forgotten it; begin again, and let it"
                        + " keep cookies"));
    try {
      return provider.identify(attempt, reply, back(call));
    } catch (ProviderException e) {
      LOG.log(Level.WARNING, "Somebody could not log in by " + name, e);
      throw problem(e);
    }
  }

  private ExternalIdentity vouched(Identity person) {
    return new ExternalIdentity(
        provider.issuer().toString(),
        person.subject(),
        person.name(),
        roles.of(person.groups()).orElse(null));
  }

  /// The provider's log-out URL, if it is available now.
  ///
  /// @param session the secret of the session that has ended
  Optional<URI> end(String session, Call call) {
    var token = tokens.remove(session);
    try {
      return provider.end(token, origin(call).resolve("/"));
    } catch (ProviderException | StorageException e) {
      LOG.log(Level.WARNING, "Somebody has logged out here, and not at " + name, e);
      return Optional.empty();
    }
  }

  /// The redirect URI, on the host name of the request, which was already checked to be ours. The
  /// provider has its own allowlist of these.
  private static URI back(Call call) throws StorageException {
    return origin(call).resolve(PAGE);
  }

  private static URI origin(Call call) throws StorageException {
    var origin = call.headers().find("Origin").orElse("");
    if (!ORIGIN.matcher(origin).matches()) {
      throw new StorageException.Unsupported(
          "a provider sends nobody back to '%s'; open the console by https".formatted(origin));
    }
    return URI.create(origin);
  }

  private static HttpProblem problem(ProviderException failure) {
    var message = String.valueOf(failure.getMessage());
    return switch (failure) {
      case ProviderException.Refused _ -> new HttpProblem(ProblemCode.UNAUTHORIZED, message);
      case ProviderException.Unavailable _ ->
          new HttpProblem(
              ProblemCode.PROVIDER_UNAVAILABLE,
              message + "; try again later, or log in with a password");
    };
  }
}
