package io.lumeo.cluster.network;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/// Creates the TLS 1.3 engines for one side of the cluster's connections. Netty takes them from
/// BoringSSL, or from the JDK on a platform for which it has no native library. Thread-safe.
final class TlsEngineFactory {
  /// The name for ALPN. The versions follow in a [RpcHandshake].
  static final String PROTOCOL = "lumeofs";

  /// The ALPN name of the server's REST API.
  private static final String HTTP = "http/1.1";

  private final SslContextBuilder settings;

  /// Built at the first connection, because that loads the native library.
  private @Nullable SslContext context;

  private TlsEngineFactory(SslContextBuilder settings, TrustManager trust, String... protocols) {
    this.settings =
        settings
            .trustManager(trust)
            .protocols("TLSv1.3")
            .ciphers(List.of("TLS_AES_128_GCM_SHA256"))
            .applicationProtocolConfig(
                new ApplicationProtocolConfig(
                    ApplicationProtocolConfig.Protocol.ALPN,
                    ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                    ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                    protocols));
  }

  /// Creates a client's factory. Its engines know no host name, so they resume no session: each
  /// connection shows its certificate as it is now.
  ///
  /// @param keys null for a node that is joining
  static TlsEngineFactory client(TrustManager trust, @Nullable KeyManager keys) {
    var settings = SslContextBuilder.forClient().endpointIdentificationAlgorithm(null);
    return new TlsEngineFactory(
        keys == null ? settings : settings.keyManager(keys), trust, PROTOCOL);
  }

  /// Creates a server's factory. It accepts clients without a certificate, such as a joining node.
  static TlsEngineFactory server(TrustManager trust, KeyManager keys) {
    return new TlsEngineFactory(
        SslContextBuilder.forServer(keys).clientAuth(ClientAuth.OPTIONAL), trust, PROTOCOL, HTTP);
  }

  synchronized SSLEngine newEngine() throws SSLException {
    if (context == null) {
      context = settings.build();
    }
    return context.newEngine(UnpooledByteBufAllocator.DEFAULT);
  }
}
