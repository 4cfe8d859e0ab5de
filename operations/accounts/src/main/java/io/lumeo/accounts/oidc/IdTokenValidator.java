package io.lumeo.accounts.oidc;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.jwk.source.JWKSource;
import com.nimbusds.jose.jwk.source.JWKSourceBuilder;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jose.util.Resource;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.proc.DefaultJWTClaimsVerifier;
import com.nimbusds.jwt.proc.DefaultJWTProcessor;
import io.lumeo.accounts.oidc.OidcException.LoginRejectedException;
import io.lumeo.accounts.oidc.OidcException.ProviderUnavailableException;
import java.net.MalformedURLException;
import java.net.URI;
import java.text.ParseException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Date;
import java.util.Set;

/// Validates a provider's ID tokens.
final class IdTokenValidator {
  /// Asymmetric algorithms only. HMAC and unsigned tokens are rejected, as anyone with the public
  /// key could forge them.
  private static final Set<JWSAlgorithm> ALGORITHMS =
      Set.of(
          JWSAlgorithm.RS256,
          JWSAlgorithm.RS384,
          JWSAlgorithm.RS512,
          JWSAlgorithm.PS256,
          JWSAlgorithm.PS384,
          JWSAlgorithm.PS512,
          JWSAlgorithm.ES256,
          JWSAlgorithm.ES384,
          JWSAlgorithm.ES512);

  /// The allowed clock skew.
  private static final Duration LEEWAY = Duration.ofSeconds(60);

  private final OidcClientConfig client;
  private final InstantSource clock;
  private final JWKSource<SecurityContext> keys;

  /// @param keys the provider's JWK set, refetched when a token names an unknown key. Tokens come
  ///   directly from the provider, so clients cannot trigger that
  IdTokenValidator(OidcClientConfig client, URI keys, OidcHttpClient http, InstantSource clock)
      throws ProviderUnavailableException {
    this.client = client;
    this.clock = clock;
    try {
      this.keys =
          JWKSourceBuilder.<SecurityContext>create(
                  keys.toURL(),
                  _ -> new Resource(http.get(keys).requireOk().body(), "application/json"))
              .refreshAheadCache(false)
              .rateLimited(false)
              .build();
    } catch (MalformedURLException e) {
      throw new ProviderUnavailableException("invalid JWK set URL %s".formatted(keys), e);
    }
  }

  /// The token's claims, if this provider issued it for this client and attempt.
  JWTClaimsSet validate(String token, OidcLoginAttempt attempt) throws OidcException {
    var processor = new DefaultJWTProcessor<SecurityContext>();
    processor.setJWSKeySelector(new JWSVerificationKeySelector<>(ALGORITHMS, keys));
    processor.setJWTClaimsSetVerifier(new ClaimsVerifier(attempt));
    try {
      var claims = processor.process(token, null);
      requireAuthorizedParty(claims);
      return claims;
    } catch (KeySourceException e) {
      throw new ProviderUnavailableException(
          "cannot fetch the signing keys of %s".formatted(client.issuer()), e);
    } catch (ParseException | BadJOSEException | JOSEException e) {
      throw new LoginRejectedException(
          "invalid ID token from %s: %s".formatted(client.issuer(), e.getMessage()), e);
    }
  }

  private final class ClaimsVerifier extends DefaultJWTClaimsVerifier<SecurityContext> {
    ClaimsVerifier(OidcLoginAttempt attempt) {
      super(
          client.id(),
          new JWTClaimsSet.Builder()
              .issuer(client.issuer().toString())
              .claim("nonce", attempt.nonce())
              .build(),
          Set.of("sub", "iat", "exp"));
      setMaxClockSkew((int) LEEWAY.toSeconds());
    }

    @Override
    protected Date currentTime() {
      return Date.from(clock.instant());
    }
  }

  /// With several audiences, `azp` must name this client.
  private void requireAuthorizedParty(JWTClaimsSet claims) throws LoginRejectedException {
    var party = claims.getClaim("azp");
    if (party == null ? claims.getAudience().size() > 1 : !party.equals(client.id())) {
      throw new LoginRejectedException(
          "invalid ID token from %s: it was issued for another client".formatted(client.issuer()));
    }
  }
}
