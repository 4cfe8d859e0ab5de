package io.lumeo.accounts.oidc;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.jwk.source.JWKSourceBuilder;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jose.util.Resource;
import com.nimbusds.jwt.JWT;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.proc.BadJWTException;
import com.nimbusds.oauth2.sdk.id.ClientID;
import com.nimbusds.oauth2.sdk.id.Issuer;
import com.nimbusds.openid.connect.sdk.Nonce;
import com.nimbusds.openid.connect.sdk.validators.IDTokenValidator;
import io.lumeo.accounts.oidc.OidcException.LoginRejectedException;
import io.lumeo.accounts.oidc.OidcException.ProviderUnavailableException;
import java.net.MalformedURLException;
import java.net.URI;
import java.text.ParseException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Set;

/// Validates a provider's ID tokens with Nimbus, and adds the two checks that it omits.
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
  private final IDTokenValidator validator;

  /// @param keys the provider's JWK set, refetched when a token names an unknown key. Tokens come
  ///   directly from the provider, so clients cannot trigger that
  IdTokenValidator(OidcClientConfig client, URI keys, OidcHttpClient http, InstantSource clock)
      throws ProviderUnavailableException {
    this.client = client;
    this.clock = clock;
    try {
      var source =
          JWKSourceBuilder.<SecurityContext>create(
                  keys.toURL(),
                  _ -> new Resource(http.get(keys).requireOk().body(), "application/json"))
              .refreshAheadCache(false)
              .rateLimited(false)
              .build();
      validator =
          new IDTokenValidator(
              new Issuer(client.issuer()),
              new ClientID(client.id()),
              new JWSVerificationKeySelector<>(ALGORITHMS, source),
              null);
      validator.setMaxClockSkew((int) LEEWAY.toSeconds());
    } catch (MalformedURLException e) {
      throw new ProviderUnavailableException("invalid JWK set URL %s".formatted(keys), e);
    }
  }

  /// The token's claims, if this provider issued it for this client and attempt.
  JWTClaimsSet validate(JWT token, OidcLoginAttempt attempt) throws OidcException {
    try {
      validator.validate(token, new Nonce(attempt.nonce()));
      var claims = token.getJWTClaimsSet();
      requireAuthorizedParty(claims);
      requireValidAlready(claims);
      return claims;
    } catch (KeySourceException e) {
      throw new ProviderUnavailableException(
          "cannot fetch the signing keys of %s".formatted(client.issuer()), e);
    } catch (ParseException | BadJOSEException | JOSEException e) {
      throw new LoginRejectedException(
          "invalid ID token from %s: %s".formatted(client.issuer(), e.getMessage()), e);
    }
  }

  private void requireValidAlready(JWTClaimsSet claims) throws BadJWTException {
    var notBefore = claims.getNotBeforeTime();
    if (notBefore != null && notBefore.toInstant().isAfter(clock.instant().plus(LEEWAY))) {
      throw new BadJWTException("JWT before use time");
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
