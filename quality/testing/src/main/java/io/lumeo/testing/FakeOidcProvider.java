package io.lumeo.testing;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.security.Signature;
import java.security.interfaces.RSAPublicKey;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/// A local OpenID provider with one user, who is already logged in. It can be set to forge tokens,
/// hang, or return garbage.
///
/// It uses only the JDK, so that it shares no bug with the library that validates its tokens.
public final class FakeOidcProvider implements AutoCloseable {
  public static final String CLIENT = "lumeo";
  public static final String SECRET = "of lumeo & nobody else";

  public static final String CERTIFICATE = "provider.crt";

  public static final String DISCOVERY = "/.well-known/openid-configuration";
  public static final String AUTHORIZE = "/authorize";
  public static final String TOKEN = "/token";
  public static final String KEYS = "/keys";
  public static final String PERSON = "/userinfo";
  public static final String END = "/logout";

  /// Shared by all providers, because generating an RSA key takes longer than most tests.
  private static final KeyPair FIRST_KEY = newKey();

  /// How tokens are signed.
  public enum Signing {
    /// Signed as advertised.
    RS256,
    /// Signed with an unpublished key, under the ID of a published one.
    RS256_BY_ANOTHER,
    /// Signed with the public key as an HMAC secret.
    HS256_BY_PUBLIC_KEY,
    /// Unsigned.
    NONE
  }

  /// The request for which an authorization code was issued.
  private record AuthorizationRequest(String back, String nonce, String challenge) {}

  private final HttpServer server;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final CountDownLatch over = new CountDownLatch(1);
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private final List<String> given = new CopyOnWriteArrayList<>();
  private final Map<String, AuthorizationRequest> codes = new ConcurrentHashMap<>();
  private final Map<String, String> nonsense = new ConcurrentHashMap<>();
  private final Map<String, @Nullable Object> claims = new HashMap<>();
  private final Map<String, @Nullable Object> person = new HashMap<>();

  private volatile KeyPair key = FIRST_KEY;
  private volatile String keyId = "first";
  private volatile Signing signing = Signing.RS256;
  private volatile boolean isHanging;
  private volatile @Nullable String refusal;

  private FakeOidcProvider(HttpServer server) {
    this.server = server;
    claims.put("sub", "7");
    claims.put("preferred_username", "ada");
    claims.put("groups", List.of("staff"));
    server.setExecutor(threads);
    server.createContext("/", this::answer);
    server.start();
  }

  public static FakeOidcProvider start() throws IOException {
    return new FakeOidcProvider(
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0));
  }

  /// Starts a provider with an untrusted TLS certificate, which is written to the directory.
  public static FakeOidcProvider startWithTls(Path directory)
      throws IOException, GeneralSecurityException {
    var store = directory.resolve("provider.p12");
    var password = "changeit";
    var keytool = Path.of(System.getProperty("java.home"), "bin", "keytool").toString();
    ExternalTool.of(
            List.of(keytool, "-keystore", store.toString(), "-storepass", password, "-alias", "it"))
        .run("-genkeypair", "-keyalg", "EC", "-dname", "CN=localhost", "-ext", "san=dns:localhost")
        .expectSuccess();
    ExternalTool.of(
            List.of(keytool, "-keystore", store.toString(), "-storepass", password, "-alias", "it"))
        .run("-exportcert", "-rfc", "-file", directory.resolve(CERTIFICATE))
        .expectSuccess();
    var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(KeyStore.getInstance(store.toFile(), password.toCharArray()), password.toCharArray());
    var tls = SSLContext.getInstance("TLS");
    tls.init(keys.getKeyManagers(), null, null);
    var server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setHttpsConfigurator(new HttpsConfigurator(tls));
    return new FakeOidcProvider(server);
  }

  /// Returns the issuer URL. Its host name makes it a different site from `127.0.0.1`, as in
  /// production.
  public URI issuer() {
    var scheme = server instanceof HttpsServer ? "https" : "http";
    return URI.create("%s://localhost:%d".formatted(scheme, server.getAddress().getPort()));
  }

  // Test controls

  /// Overrides a token claim; null omits it.
  public synchronized void setClaims(String claim, @Nullable Object value) {
    claims.put(claim, value);
  }

  /// Sets a claim that only the UserInfo endpoint returns.
  public synchronized void setUserInfo(String claim, @Nullable Object value) {
    person.put(claim, value);
  }

  public void setSigning(Signing how) {
    signing = how;
  }

  /// Rotates the signing key and stops publishing the old one.
  public void changeKey() {
    key = newKey();
    keyId = UUID.randomUUID().toString();
  }

  /// Responds to all further requests for `path` with `text`.
  public void returnGarbage(String path, String text) {
    nonsense.put(path, text);
  }

  /// Stops responding until closed.
  public void hang() {
    isHanging = true;
  }

  /// Redirects users back with an error instead of a code.
  public void reject(String error) {
    refusal = error;
  }

  /// Returns the number of requests for a path.
  public long requests(String path) {
    return requests.stream().filter(path::equals).count();
  }

  // Endpoints

  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      var path = exchange.getRequestURI().getPath();
      requests.add(path);
      if (isHanging) {
        over.await();
        return;
      }
      var text = nonsense.get(path);
      if (text != null) {
        send(exchange, 200, text);
        return;
      }
      switch (path) {
        case DISCOVERY -> send(exchange, 200, json(discovery()));
        case AUTHORIZE -> authorize(exchange);
        case TOKEN -> redeem(exchange);
        case KEYS -> send(exchange, 200, json(Map.of("keys", List.of(publicKey()))));
        case PERSON -> send(exchange, 200, json(personNow()));
        case END -> end(exchange);
        default -> send(exchange, 404, "{}");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (GeneralSecurityException e) {
      throw new AssertionError("every Java has this", e);
    }
  }

  private Map<String, Object> discovery() {
    return Map.of(
        "issuer",
        issuer().toString(),
        "authorization_endpoint",
        issuer() + AUTHORIZE,
        "token_endpoint",
        issuer() + TOKEN,
        "jwks_uri",
        issuer() + KEYS,
        "userinfo_endpoint",
        issuer() + PERSON,
        "end_session_endpoint",
        issuer() + END);
  }

  private void authorize(HttpExchange exchange) throws IOException {
    var query = form(exchange.getRequestURI().getRawQuery());
    var back = query.getOrDefault("redirect_uri", "");
    if (!query.getOrDefault("client_id", "").equals(CLIENT)
        || !query.getOrDefault("response_type", "").equals("code")
        || !query.getOrDefault("code_challenge_method", "").equals("S256")
        || !List.of(query.getOrDefault("scope", "").split(" ", -1)).contains("openid")) {
      send(exchange, 400, "{}");
      return;
    }
    var code = UUID.randomUUID().toString();
    codes.put(
        code,
        new AuthorizationRequest(
            back, query.getOrDefault("nonce", ""), query.getOrDefault("code_challenge", "")));
    var answer = refusal == null ? "code=" + code : "error=" + refusal;
    exchange
        .getResponseHeaders()
        .set("Location", back + "?" + answer + "&state=" + query.getOrDefault("state", ""));
    exchange.sendResponseHeaders(302, -1);
  }

  /// Redirects only clients that present a token from this provider; a real provider would prompt
  /// the others.
  private void end(HttpExchange exchange) throws IOException {
    var query = form(exchange.getRequestURI().getRawQuery());
    if (!given.contains(query.getOrDefault("id_token_hint", ""))
        || !query.getOrDefault("client_id", "").equals(CLIENT)) {
      send(exchange, 400, "{}");
      return;
    }
    exchange
        .getResponseHeaders()
        .set("Location", query.getOrDefault("post_logout_redirect_uri", ""));
    exchange.sendResponseHeaders(302, -1);
  }

  /// A code is valid once, and only with the matching PKCE verifier.
  private void redeem(HttpExchange exchange) throws IOException, GeneralSecurityException {
    var basic =
        Base64.getEncoder()
            .encodeToString(
                (CLIENT + ":" + URLEncoder.encode(SECRET, StandardCharsets.UTF_8))
                    .getBytes(StandardCharsets.UTF_8));
    if (!("Basic " + basic).equals(exchange.getRequestHeaders().getFirst("Authorization"))) {
      send(exchange, 401, json(Map.of("error", "invalid_client")));
      return;
    }
    var body =
        form(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.US_ASCII));
    var asked = codes.remove(body.getOrDefault("code", ""));
    var verifier = body.getOrDefault("code_verifier", "").getBytes(StandardCharsets.US_ASCII);
    var challenge = encoded(MessageDigest.getInstance("SHA-256").digest(verifier));
    if (asked == null
        || !asked.back().equals(body.get("redirect_uri"))
        || !asked.challenge().equals(challenge)) {
      send(exchange, 400, json(Map.of("error", "invalid_grant")));
      return;
    }
    var token = token(asked.nonce());
    given.add(token);
    send(
        exchange,
        200,
        json(Map.of("token_type", "Bearer", "access_token", "for the person", "id_token", token)));
  }

  private synchronized Map<String, Object> personNow() {
    var payload = new LinkedHashMap<String, Object>();
    payload.put("sub", "7");
    person.forEach((claim, value) -> put(payload, claim, value));
    return payload;
  }

  private synchronized String token(String nonce) throws GeneralSecurityException {
    var now = Instant.now().getEpochSecond();
    var payload = new LinkedHashMap<String, Object>();
    payload.put("iss", issuer().toString());
    payload.put("aud", CLIENT);
    payload.put("iat", now);
    payload.put("exp", now + 300);
    payload.put("nonce", nonce);
    claims.forEach((claim, value) -> put(payload, claim, value));
    var algorithm =
        switch (signing) {
          case RS256, RS256_BY_ANOTHER -> "RS256";
          case HS256_BY_PUBLIC_KEY -> "HS256";
          case NONE -> "none";
        };
    var text =
        encoded(json(Map.of("alg", algorithm, "kid", keyId)).getBytes(StandardCharsets.UTF_8))
            + "."
            + encoded(json(payload).getBytes(StandardCharsets.UTF_8));
    return text + "." + encoded(signature(text.getBytes(StandardCharsets.US_ASCII)));
  }

  private static void put(Map<String, Object> payload, String claim, @Nullable Object value) {
    if (value == null) {
      payload.remove(claim);
    } else {
      payload.put(claim, value);
    }
  }

  private byte[] signature(byte[] text) throws GeneralSecurityException {
    return switch (signing) {
      case RS256 -> signature(text, key);
      case RS256_BY_ANOTHER -> signature(text, newKey());
      case HS256_BY_PUBLIC_KEY -> {
        var mac = Mac.getInstance("HmacSHA256");
        mac.init(new SecretKeySpec(key.getPublic().getEncoded(), "HmacSHA256"));
        yield mac.doFinal(text);
      }
      case NONE -> new byte[0];
    };
  }

  private static byte[] signature(byte[] text, KeyPair with) throws GeneralSecurityException {
    var signing = Signature.getInstance("SHA256withRSA");
    signing.initSign(with.getPrivate());
    signing.update(text);
    return signing.sign();
  }

  private Map<String, Object> publicKey() {
    var shown = (RSAPublicKey) key.getPublic();
    return Map.of(
        "kty",
        "RSA",
        "use",
        "sig",
        "kid",
        keyId,
        "n",
        encoded(unsigned(shown.getModulus())),
        "e",
        encoded(unsigned(shown.getPublicExponent())));
  }

  private static byte[] unsigned(BigInteger number) {
    var bytes = number.toByteArray();
    return bytes[0] == 0 ? Arrays.copyOfRange(bytes, 1, bytes.length) : bytes;
  }

  private static KeyPair newKey() {
    try {
      var generator = KeyPairGenerator.getInstance("RSA");
      generator.initialize(2048);
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new AssertionError("every Java has RSA", e);
    }
  }

  private static void send(HttpExchange exchange, int status, String text) throws IOException {
    var bytes = text.getBytes(StandardCharsets.UTF_8);
    exchange.getResponseHeaders().set("Content-Type", "application/json");
    exchange.sendResponseHeaders(status, bytes.length);
    exchange.getResponseBody().write(bytes);
  }

  private static Map<String, String> form(String text) {
    return Arrays.stream(text.split("&", -1))
        .map(field -> field.split("=", 2))
        .filter(pair -> pair.length == 2)
        .collect(
            Collectors.toMap(
                pair -> pair[0], pair -> URLDecoder.decode(pair[1], StandardCharsets.UTF_8)));
  }

  private static String encoded(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  private static String json(Object value) {
    return switch (value) {
      case Map<?, ?> map ->
          map.entrySet().stream()
              .map(entry -> json(entry.getKey()) + ":" + json(entry.getValue()))
              .collect(Collectors.joining(",", "{", "}"));
      case Collection<?> items ->
          items.stream().map(FakeOidcProvider::json).collect(Collectors.joining(",", "[", "]"));
      case String text -> '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
      default -> value.toString();
    };
  }

  @Override
  public void close() {
    over.countDown();
    server.stop(0);
    threads.close();
  }
}
