package io.lumeo.cluster.consensus.workaround;

import java.security.Provider;
import java.security.Security;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.util.BouncyCastleUtil;

/// Initializes the security providers of the Netty that Ratis bundles.
public final class NettyProviderInitializer {
  private NettyProviderInitializer() {}

  /// Netty instantiates the Bouncy Castle provider if it finds the class, to read key files, which
  /// Lumeo never needs. That takes a third of a master's startup time, unless a provider of that
  /// name is already installed.
  public static void skipBouncyCastle() {
    var placeholder = new PlaceholderSecurityProvider();
    if (Security.addProvider(placeholder) > 0) {
      var _ = BouncyCastleUtil.isBcProvAvailable();
      Security.removeProvider(placeholder.getName());
    }
  }

  private static final class PlaceholderSecurityProvider extends Provider {
    private static final long serialVersionUID = 1;

    PlaceholderSecurityProvider() {
      super("BC", "0", "Empty placeholder provider");
    }
  }
}
