package io.lumeo.http;

import io.lumeo.common.BoundedCall;
import io.lumeo.common.ProxyVariables;
import io.lumeo.common.TrustedAuthorities;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.net.ProxySelector;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLContext;
import org.apache.hc.client5.http.ClientProtocolException;
import org.apache.hc.client5.http.HttpHostConnectException;
import org.apache.hc.client5.http.SystemDefaultDnsResolver;
import org.apache.hc.client5.http.auth.AuthScope;
import org.apache.hc.client5.http.auth.Credentials;
import org.apache.hc.client5.http.auth.UsernamePasswordCredentials;
import org.apache.hc.client5.http.classic.methods.HttpUriRequestBase;
import org.apache.hc.client5.http.config.ConnectionConfig;
import org.apache.hc.client5.http.config.RequestConfig;
import org.apache.hc.client5.http.cookie.CookieSpecFactory;
import org.apache.hc.client5.http.impl.ChainElement;
import org.apache.hc.client5.http.impl.classic.CloseableHttpClient;
import org.apache.hc.client5.http.impl.classic.HttpClients;
import org.apache.hc.client5.http.impl.io.BasicHttpClientConnectionManager;
import org.apache.hc.client5.http.impl.io.ManagedHttpClientConnectionFactory;
import org.apache.hc.client5.http.impl.routing.DefaultProxyRoutePlanner;
import org.apache.hc.client5.http.impl.routing.DefaultRoutePlanner;
import org.apache.hc.client5.http.impl.routing.SystemDefaultRoutePlanner;
import org.apache.hc.client5.http.routing.HttpRoutePlanner;
import org.apache.hc.client5.http.ssl.DefaultClientTlsStrategy;
import org.apache.hc.client5.http.ssl.HostnameVerificationPolicy;
import org.apache.hc.client5.http.ssl.TlsSocketStrategy;
import org.apache.hc.core5.http.ClassicHttpRequest;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.HttpHost;
import org.apache.hc.core5.http.MessageConstraintException;
import org.apache.hc.core5.http.NoHttpResponseException;
import org.apache.hc.core5.http.config.CharCodingConfig;
import org.apache.hc.core5.http.config.Http1Config;
import org.apache.hc.core5.http.config.RegistryBuilder;
import org.apache.hc.core5.http.impl.io.DefaultBHttpClientConnection;
import org.apache.hc.core5.http.impl.io.HttpRequestExecutor;
import org.apache.hc.core5.http.io.entity.ByteArrayEntity;
import org.apache.hc.core5.http.message.BasicClassicHttpRequest;
import org.apache.hc.core5.http.protocol.HttpCoreContext;
import org.apache.hc.core5.net.URIAuthority;
import org.apache.hc.core5.util.Timeout;
import org.jspecify.annotations.Nullable;

/// The HTTP client, on Apache HttpClient. Each request has its own connection and a deadline. It is
/// never retried or redirected, and its response is bounded in size. Thread-safe.
///
/// @param timeout for a whole request, from the name lookup to the last byte
/// @param maxBodyBytes a longer response body is an error; with 0 the body is not read
/// @param tls the trusted CAs and the client certificate; null for the system's CAs
/// @param resolver returns the only addresses to connect to, so no proxy is used; null for the
///   JVM's name service and proxy settings. TLS verifies the name in the URI either way
/// @param proxy takes all requests, and resolves their names itself
public record HttpClient(
    Duration timeout,
    int maxBodyBytes,
    @Nullable SSLContext tls,
    @Nullable HostResolver resolver,
    ProxyVariables.@Nullable Proxy proxy) {
  private static final Http1Config HEAD_LIMITS =
      Http1Config.custom().setMaxLineLength(16 << 10).setMaxHeaderCount(100).build();

  /// Creates a client without a proxy of its own.
  public HttpClient(
      Duration timeout,
      int maxBodyBytes,
      @Nullable SSLContext tls,
      @Nullable HostResolver resolver) {
    this(timeout, maxBodyBytes, tls, resolver, null);
  }

  /// Resolves a host name, once per request.
  @FunctionalInterface
  public interface HostResolver {
    /// Returns the addresses to connect to.
    ///
    /// @throws UnknownHostException if the host has no usable address
    InetAddress[] addresses(String host) throws UnknownHostException;
  }

  /// A response.
  ///
  /// @param headers by lower-case name
  public record Response(int status, Map<String, String> headers, InputStream body) {
    /// The value of a header; empty if it is absent.
    public String header(String name) {
      return headers.getOrDefault(name.toLowerCase(Locale.ROOT), "");
    }

    /// Reads the body.
    ///
    /// @throws ProtocolException if it is longer than `maxBytes`
    public byte[] bytes(int maxBytes) throws IOException {
      var bytes = body.readNBytes(maxBytes + 1);
      if (bytes.length > maxBytes) {
        throw new ProtocolException("the response is larger than " + maxBytes + " bytes");
      }
      return bytes;
    }
  }

  /// The deadline passed before there was a connection, so nothing was sent.
  public static final class ConnectTimeoutException extends SocketTimeoutException {
    private static final long serialVersionUID = 1;

    ConnectTimeoutException() {
      super("Connect timed out");
    }
  }

  /// Sends a request, and reads the response into memory.
  ///
  /// @throws SocketTimeoutException at the deadline; the connection is closed then
  /// @throws ProtocolException if the response is not HTTP, or too large
  /// @throws IllegalArgumentException if a header has control characters
  public Response send(String method, URI uri, Map<String, String> headers, byte[] body)
      throws IOException {
    return send(method, uri, headers, body, response -> response.bytes(maxBodyBytes));
  }

  /// Like [#send(String, URI, Map, byte[])], but drops the end of a body that is too long.
  public Response sendAndTruncate(String method, URI uri, Map<String, String> headers, byte[] body)
      throws IOException {
    return send(method, uri, headers, body, response -> response.body().readNBytes(maxBodyBytes));
  }

  private interface BodyReader {
    byte[] read(Response response) throws IOException;
  }

  private Response send(
      String method, URI uri, Map<String, String> headers, byte[] body, BodyReader reader)
      throws IOException {
    var request = new HttpUriRequestBase(method, URI.create(uri.toASCIIString()));
    fill(request, headers, body);
    var connected = new AtomicBoolean();
    boolean usesTls = "https".equalsIgnoreCase(uri.getScheme());
    var client =
        client(connected, tls == null && usesTls ? TrustedAuthorities.system().context() : tls);
    // On its own thread, because a name lookup cannot be interrupted.
    var exchange =
        BoundedCall.start("http to " + uri.getHost(), () -> execute(client, request, reader));
    try {
      return exchange
          .await(timeout)
          .result()
          .orElseThrow(() ->
              connected.get()
                  ? new SocketTimeoutException("Read timed out")
                  : new ConnectTimeoutException());
    } finally {
      if (exchange.cancel()) {
        // This closes the socket, which an interrupt does not, and then waits for a name lookup.
        Thread.ofPlatform().daemon().name("http-cancel").start(request::cancel);
      }
    }
  }

  /// Sends a request on a connected socket, for a caller that authenticates the connection itself.
  /// The caller sets the timeouts, reads the body before the next request, and closes the socket.
  ///
  /// @throws EOFException if the server closes the connection without a response
  /// @throws ProtocolException if the response is not HTTP
  public static Response send(
      Socket socket, String method, String target, Map<String, String> headers, byte[] body)
      throws IOException {
    var request = new BasicClassicHttpRequest(method, (HttpHost) null, target);
    request.addHeader(
        "Host", new URIAuthority(socket.getInetAddress().getHostAddress(), socket.getPort()));
    request.addHeader("Content-Length", body.length);
    fill(request, headers, body);
    var connection = new DefaultBHttpClientConnection(HEAD_LIMITS);
    connection.bind(socket);
    try {
      return response(
          new HttpRequestExecutor().execute(request, connection, HttpCoreContext.create()));
    } catch (NoHttpResponseException _) {
      throw new EOFException("the server closed the connection without a response");
    } catch (HttpException e) {
      throw notHttp(e);
    }
  }

  private static void fill(ClassicHttpRequest request, Map<String, String> headers, byte[] body) {
    headers.forEach((name, value) -> {
      if (value.chars().anyMatch(Character::isISOControl)) {
        throw new IllegalArgumentException("the value of header " + name + " is not one line");
      }
      request.addHeader(name, value);
    });
    if (body.length > 0) {
      request.setEntity(new ByteArrayEntity(body, null));
    }
  }

  /// Closes the client, not the response, which would read the rest of the body.
  private Response execute(
      CloseableHttpClient client, ClassicHttpRequest request, BodyReader reader)
      throws IOException {
    try (client) {
      var response = response(client.executeOpen(null, request, null));
      var body = maxBodyBytes == 0 ? new byte[0] : reader.read(response);
      return new Response(response.status(), response.headers(), new ByteArrayInputStream(body));
    } catch (HttpHostConnectException e) {
      // Callers name the host, which a resolver may have replaced.
      throw (IOException)
          new ConnectException(String.valueOf(e.getMessage()).replaceFirst(".* failed: ", ""))
              .initCause(e);
    } catch (NoHttpResponseException | ClientProtocolException | MessageConstraintException e) {
      throw notHttp(e);
    }
  }

  private static Response response(ClassicHttpResponse received) throws IOException {
    var headers = new HashMap<String, String>();
    for (var header : received.getHeaders()) {
      headers.put(header.getName().toLowerCase(Locale.ROOT), header.getValue());
    }
    var entity = received.getEntity();
    return new Response(
        received.getCode(),
        headers,
        entity == null ? InputStream.nullInputStream() : entity.getContent());
  }

  private static IOException notHttp(Exception cause) {
    return (IOException) new ProtocolException("the response is not HTTP").initCause(cause);
  }

  private CloseableHttpClient client(AtomicBoolean connected, @Nullable SSLContext context) {
    var dns =
        new SystemDefaultDnsResolver() {
          @Override
          public InetAddress[] resolve(String host) throws UnknownHostException {
            return resolver == null || proxy != null
                ? super.resolve(host)
                : resolver.addresses(host);
          }
        };
    var utf8 =
        CharCodingConfig.custom()
            .setCharset(StandardCharsets.UTF_8)
            .setMalformedInputAction(CodingErrorAction.REPLACE)
            .build();
    var connections =
        BasicHttpClientConnectionManager.create(
            null,
            dns,
            scheme -> tlsStrategy(scheme, context),
            ManagedHttpClientConnectionFactory.builder()
                .http1Config(HEAD_LIMITS)
                .charCodingConfig(utf8)
                .build());
    connections.setConnectionConfig(
        ConnectionConfig.custom().setSocketTimeout(Timeout.DISABLED).build());
    return HttpClients.custom()
        .setConnectionManager(connections)
        .setRoutePlanner(routePlanner())
        .setDefaultCredentialsProvider((scope, _) -> proxyCredentials(scope))
        .setDefaultRequestConfig(
            RequestConfig.custom()
                .setProtocolUpgradeEnabled(false)
                .setAuthenticationEnabled(proxy != null)
                .build())
        .setDefaultCookieSpecRegistry(
            RegistryBuilder.<CookieSpecFactory>create()
                .build()) // or it loads the public suffix list
        .setUserAgent("lumeo")
        .disableAutomaticRetries()
        .disableRedirectHandling()
        .disableContentCompression()
        .disableCookieManagement()
        .addExecInterceptorAfter(
            ChainElement.CONNECT.name(),
            "connected",
            (request, scope, chain) -> {
              if (Thread.currentThread().isInterrupted()) {
                throw new InterruptedIOException("the HTTP request timed out");
              }
              connected.set(true);
              return chain.proceed(request, scope);
            })
        .build();
  }

  private HttpRoutePlanner routePlanner() {
    if (proxy != null) {
      return new DefaultProxyRoutePlanner(HttpHost.create(proxy.address()));
    }
    return resolver == null
        ? new SystemDefaultRoutePlanner(ProxySelector.getDefault())
        : new DefaultRoutePlanner(null);
  }

  private @Nullable Credentials proxyCredentials(AuthScope scope) {
    return proxy != null
            && !proxy.user().isEmpty()
            && proxy.address().getHost().equalsIgnoreCase(scope.getHost())
        ? new UsernamePasswordCredentials(proxy.user(), proxy.password().toCharArray())
        : null;
  }

  private static @Nullable TlsSocketStrategy tlsStrategy(
      String scheme, @Nullable SSLContext context) {
    return scheme.equalsIgnoreCase("https") && context != null
        ? new DefaultClientTlsStrategy(context, HostnameVerificationPolicy.BUILTIN, null)
        : null;
  }
}
