package io.lumeo.accounts.oidc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.accounts.oidc.OidcException.LoginRejectedException;
import io.lumeo.accounts.oidc.OidcException.ProviderUnavailableException;
import io.lumeo.testing.FakeOidcProvider;
import io.lumeo.testing.FakeOidcProvider.Signing;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.URLDecoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests login against correct and faulty providers.
class OidcClientTest {
  private static final URI BACK = URI.create("https://storage.example.com:9000/log-in");
  private static final Duration TIMEOUT = TestTimeouts.HANG;

  private final SecureRandom random = new SecureRandom();
  private FakeOidcProvider other;
  private @Nullable Path authority;
  private InstantSource time = InstantSource.system();
  private Duration late = Duration.ZERO;
  private OidcClient provider;

  @BeforeEach
  void start() throws IOException {
    other = FakeOidcProvider.start();
    provider = provider("groups", TIMEOUT);
  }

  @AfterEach
  void stop() {
    other.close();
  }

  private OidcClient provider(String groups, Duration timeout) {
    return provider(() -> FakeOidcProvider.SECRET, groups, timeout);
  }

  private OidcClient provider(
      OidcClientConfig.@Nullable SecretSupplier secret, String groups, Duration timeout) {
    var client =
        new OidcClientConfig(
            other.issuer(),
            FakeOidcProvider.CLIENT,
            secret,
            authority,
            List.of("profile", "openid"),
            groups);
    return new OidcClient(client, () -> time.instant().plus(late), timeout);
  }

  /// Follows the redirect like a browser and returns the callback.
  private OidcCallback visit(OidcLoginAttempt attempt) throws Exception {
    try (var browser = HttpClient.newHttpClient()) {
      var request = HttpRequest.newBuilder(provider.loginUrl(attempt, BACK)).build();
      var response = browser.send(request, BodyHandlers.ofString());
      var back = URI.create(response.headers().firstValue("Location").orElseThrow());
      assertThat(back.toString()).startsWith(BACK + "?");
      var query = query(back);
      return new OidcCallback(query.get("state"), query.get("code"), query.get("error"));
    }
  }

  private static Map<String, String> query(URI address) {
    return Arrays.stream(address.getRawQuery().split("&", -1))
        .map(field -> field.split("=", 2))
        .collect(
            Collectors.toMap(
                pair -> pair[0], pair -> URLDecoder.decode(pair[1], StandardCharsets.UTF_8)));
  }

  private OidcIdentity logIn() throws Exception {
    var attempt = OidcLoginAttempt.begin(random);
    return provider.completeLogin(attempt, visit(attempt), BACK);
  }

  @Test
  void returnsProviderIdentity() throws Exception {
    var ada = logIn();
    assertThat(ada).isEqualTo(new OidcIdentity("7", "ada", List.of("staff"), ada.token()));
  }

  @Test
  void omittedGroupsAreNotTakenForNone() {
    other.setClaims("groups", null);
    other.setUserInfo("groups", null);
    other.setClaims("_claim_names", Map.of("groups", "src1"));

    assertThatThrownBy(this::logIn).hasMessageContaining("left out the groups of 'ada'");
  }

  @Test
  void sendsNoUnneededRequests() throws Exception {
    assertThat(other.requests(FakeOidcProvider.DISCOVERY)).as("before anybody logs in").isZero();

    logIn();
    logIn();

    assertThat(other.requests(FakeOidcProvider.DISCOVERY)).isEqualTo(1);
    assertThat(other.requests(FakeOidcProvider.KEYS)).isEqualTo(1);
    assertThat(other.requests(FakeOidcProvider.PERSON)).isZero();
    late = Duration.ofHours(1);
    provider.loginUrl(OidcLoginAttempt.begin(random), BACK);
    assertThat(other.requests(FakeOidcProvider.DISCOVERY)).isEqualTo(2);
  }

  @Test
  void redirectLeaksNoCredentials() throws Exception {
    var attempt = OidcLoginAttempt.begin(random);
    var query = query(provider.loginUrl(attempt, BACK));

    assertThat(query)
        .containsEntry("response_type", "code")
        .containsEntry("scope", "openid profile")
        .containsEntry("redirect_uri", BACK.toString())
        .containsEntry("code_challenge_method", "S256")
        .containsKeys("state", "nonce");
    assertThat(query.values()).doesNotContain(attempt.secret(), attempt.verifier());
    assertThat(attempt.toString()).doesNotContain(attempt.secret());
  }

  @Test
  void groupsAreFoundWhereverTheyAre() throws Exception {
    other.setClaims("groups", "heads");
    assertThat(logIn().groups()).containsExactly("heads");

    other.setClaims("groups", null);
    other.setUserInfo("groups", List.of("cooks"));
    assertThat(logIn().groups()).containsExactly("cooks");

    other.setClaims("realm_access", Map.of("roles", List.of("waiters")));
    provider = provider("realm_access.roles", TIMEOUT);
    assertThat(logIn().groups()).containsExactly("waiters");
  }

  @Test
  void prefersReadableUserName() throws Exception {
    other.setClaims("preferred_username", null);
    other.setClaims("email", "ada@example.com");
    assertThat(logIn().name()).isEqualTo("ada@example.com");
    other.setClaims("email", " ");
    assertThat(logIn().name()).isEqualTo("7");
  }

  // Forged callbacks

  @Test
  void rejectsCallbackOfAnotherAttempt() throws Exception {
    var others = visit(OidcLoginAttempt.begin(random));

    assertThatThrownBy(() -> provider.completeLogin(OidcLoginAttempt.begin(random), others, BACK))
        .isInstanceOf(LoginRejectedException.class)
        .hasMessageContaining("started in another browser");
    assertThat(other.requests(FakeOidcProvider.TOKEN)).isZero();
  }

  @Test
  void codeIsSingleUseAndBoundToAttempt() throws Exception {
    var attempt = OidcLoginAttempt.begin(random);
    var reply = visit(attempt);
    provider.completeLogin(attempt, reply, BACK);
    assertThatThrownBy(() -> provider.completeLogin(attempt, reply, BACK))
        .isInstanceOf(LoginRejectedException.class)
        .hasMessageContaining("rejected the authorization code");

    var stolen = visit(OidcLoginAttempt.begin(random)).code();
    var thief = OidcLoginAttempt.begin(random);
    assertThatThrownBy(() ->
            provider.completeLogin(thief, new OidcCallback(thief.state(), stolen, null), BACK))
        .as("without the verifier")
        .isInstanceOf(LoginRejectedException.class);
  }

  @Test
  void reportsProviderError() throws Exception {
    other.reject("access_denied");
    assertThatThrownBy(this::logIn)
        .isInstanceOf(LoginRejectedException.class)
        .hasMessageEndingWith("access_denied");
    other.reject("Call%20555-1234");
    assertThatThrownBy(this::logIn).hasMessageEndingWith("no reason given");
  }

  // Invalid tokens

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "RS256")
  void rejectsForgedTokens(Signing signing) {
    other.setSigning(signing);
    assertThatThrownBy(this::logIn)
        .isInstanceOf(LoginRejectedException.class)
        .hasMessageContaining("invalid ID token");
  }

  private void assertRefused(String claim, @Nullable Object value, @Nullable Object right) {
    other.setClaims(claim, value);
    assertThatThrownBy(this::logIn)
        .as("%s: %s", claim, value)
        .isInstanceOf(LoginRejectedException.class)
        .hasMessageContaining("invalid ID token");
    other.setClaims(claim, right);
  }

  @Test
  void aTokenForAnotherOrFromAnotherIsRefused() throws Exception {
    assertRefused("aud", "another", FakeOidcProvider.CLIENT);
    assertRefused("aud", List.of("another", FakeOidcProvider.CLIENT), FakeOidcProvider.CLIENT);
    assertRefused("azp", "another", null);
    assertRefused("iss", "https://evil.example", other.issuer().toString());
    assertRefused("sub", null, "7");
    assertThat(logIn().subject()).isEqualTo("7");
  }

  @Test
  void aTokenOfAnotherAttemptIsRefused() {
    assertRefused("nonce", "of another", null);
    assertRefused("nonce", null, null);
  }

  @Test
  void expiryAllowsOneMinuteOfSkew() throws Exception {
    var now = Instant.now().getEpochSecond();
    other.setClaims("exp", now - 30);
    assertThat(logIn().subject()).isEqualTo("7");
    assertRefused("exp", now - 90, null);
    assertRefused("exp", null, null);
  }

  @Test
  void validityMayStartOneMinuteAhead() throws Exception {
    var now = Instant.now().getEpochSecond();
    for (var claim : List.of("nbf", "iat")) {
      assertRefused(claim, now + 3600, now + 30);
      assertThat(logIn().subject()).isEqualTo("7");
    }
  }

  @Test
  void logoutNamesTheTokenIfItIsKnown() throws Exception {
    var token = logIn().token();
    assertThat(query(provider.logoutUrl(token, BACK).orElseThrow()))
        .containsEntry("id_token_hint", token);
    assertThat(query(provider.logoutUrl(null, BACK).orElseThrow()))
        .isEqualTo(Map.of("client_id", "lumeo", "post_logout_redirect_uri", BACK.toString()));
  }

  @Test
  void blankCodeIsRejected() {
    var attempt = OidcLoginAttempt.begin(random);
    var reply = new OidcCallback(attempt.state(), " ", null);
    assertThatThrownBy(() -> provider.completeLogin(attempt, reply, BACK))
        .isInstanceOf(LoginRejectedException.class);
  }

  @Test
  void userInfoSubjectMustMatch() {
    other.setClaims("groups", null);
    other.setUserInfo("sub", "8");
    assertThatThrownBy(this::logIn)
        .isInstanceOf(LoginRejectedException.class)
        .hasMessageContaining("different subjects");
  }

  @Test
  void aNewKeyIsLearntWhenATokenNamesIt() throws Exception {
    logIn();
    other.changeKey();
    assertThat(logIn().subject()).isEqualTo("7");
    assertThat(other.requests(FakeOidcProvider.KEYS)).isEqualTo(2);
  }

  // Faulty providers

  private void assertUnavailable(String why) {
    assertThatThrownBy(this::logIn)
        .isInstanceOf(ProviderUnavailableException.class)
        .hasMessageContaining(why);
  }

  /// A request that is given up may never arrive, so the provider's count says nothing here.
  @Test
  void aProviderThatHangsHoldsUpOnlyTheFirst() {
    time = InstantSource.fixed(Instant.now());
    other.hang();
    provider = provider("groups", Duration.ofMillis(300));
    var first = timeoutOfALogIn();
    assertThat(timeoutOfALogIn()).isSameAs(first);
    late = Duration.ofSeconds(5);
    assertThat(timeoutOfALogIn()).isNotSameAs(first);
  }

  private Throwable timeoutOfALogIn() {
    return assertThatThrownBy(this::logIn)
        .isInstanceOf(ProviderUnavailableException.class)
        .hasMessageContaining("timed out after 300 ms")
        .rootCause()
        .isInstanceOf(SocketTimeoutException.class)
        .actual();
  }

  @Test
  void failedProviderIsNotRetriedForFiveSeconds() {
    time = InstantSource.fixed(Instant.now());
    other.returnGarbage(FakeOidcProvider.DISCOVERY, "down");
    assertUnavailable("invalid JSON");
    late = Duration.ofMillis(4999);
    assertUnavailable("invalid JSON");
    assertThat(other.requests(FakeOidcProvider.DISCOVERY)).isEqualTo(1);
    late = Duration.ofSeconds(5);
    assertUnavailable("invalid JSON");
    assertThat(other.requests(FakeOidcProvider.DISCOVERY)).isEqualTo(2);
  }

  @Test
  void reportsUnreachableProvider() {
    other.close();
    assertUnavailable("cannot connect to");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        FakeOidcProvider.DISCOVERY,
        FakeOidcProvider.TOKEN,
        FakeOidcProvider.KEYS,
      })
  void rejectsMalformedResponses(String path) {
    other.returnGarbage(path, "<html>Down for maintenance</html>");
    assertThatThrownBy(this::logIn).isInstanceOf(ProviderUnavailableException.class);
  }

  @Test
  void responseSizeIsBounded() {
    other.returnGarbage(FakeOidcProvider.DISCOVERY, " ".repeat(2 << 20));
    assertUnavailable(" failed: ");
  }

  @Test
  void rejectsUnsafeDiscoveryDocument() {
    var document =
        """
        {"issuer": "%s", "authorization_endpoint": "%s/a", "token_endpoint": "%s", "jwks_uri": "%1$s/k"}\
        """;
    var issuer = other.issuer().toString();
    for (var address : List.of("file:///etc/passwd", "ftp://example.com/", "not an address", "")) {
      other.returnGarbage(FakeOidcProvider.DISCOVERY, document.formatted(issuer, issuer, address));
      assertUnavailable("token_endpoint");
      late = late.plusSeconds(5);
    }
    other.returnGarbage(
        FakeOidcProvider.DISCOVERY, document.formatted("https://evil.example", "", ""));
    assertUnavailable("reports the issuer 'https://evil.example'");
    late = late.plusSeconds(5);
    other.returnGarbage(FakeOidcProvider.DISCOVERY, "{}");
    assertUnavailable("reports the issuer 'null'");
  }

  @Test
  void trustsConfiguredPrivateCa(@TempDir Path directory) throws Exception {
    other.close();
    other = FakeOidcProvider.startWithTls(directory);
    provider = provider("groups", TIMEOUT);
    assertUnavailable(" failed: ");

    authority = directory.resolve(FakeOidcProvider.CERTIFICATE);
    provider = provider("groups", TIMEOUT);
    assertThat(provider.loginUrl(OidcLoginAttempt.begin(random), BACK)).hasScheme("https");

    authority = directory.resolve("none");
    provider = provider("groups", TIMEOUT);
    assertUnavailable("cannot read the CA certificate");
  }

  @Test
  void reportsUnknownClient() {
    provider = provider(() -> "another", "groups", TIMEOUT);
    assertUnavailable("rejected the client 'lumeo': invalid_client");
    provider = provider(null, "groups", TIMEOUT);
    assertUnavailable("invalid_client");
    provider =
        provider(
            () -> {
              throw new IOException("/etc/lumeo/secret is gone");
            },
            "groups",
            TIMEOUT);
    assertThatThrownBy(this::logIn)
        .isInstanceOf(ProviderUnavailableException.class)
        .hasMessageNotContaining("/etc")
        .hasRootCauseMessage("/etc/lumeo/secret is gone");
  }
}
