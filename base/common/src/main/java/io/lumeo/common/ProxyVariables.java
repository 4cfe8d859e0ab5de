package io.lumeo.common;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Reads `http_proxy`, `https_proxy` and `no_proxy`, in either case, as curl does.
public record ProxyVariables(Function<String, Optional<String>> environment) {

  public static final ProxyVariables NONE = new ProxyVariables(_ -> Optional.empty());

  /// Those of this process.
  public static final ProxyVariables SYSTEM =
      new ProxyVariables(name -> Optional.ofNullable(System.getenv(name)));

  /// An HTTP proxy.
  ///
  /// @param user empty if it needs no login
  public record Proxy(URI address, String user, String password) {
    /// Omits the credentials.
    @Override
    public String toString() {
      return address.toString();
    }
  }

  /// The proxy for a URL. This machine's own addresses have none.
  ///
  /// @throws IllegalArgumentException if its variable is malformed
  public Optional<Proxy> proxyFor(URI target) {
    var host = String.valueOf(target.getHost()).toLowerCase(Locale.ROOT);
    return host.matches("localhost|127\\.[\\d.]+|\\[::1]")
            || excludedHosts().stream().anyMatch(host::matches)
        ? Optional.empty()
        : proxyOf(String.valueOf(target.getScheme()).toLowerCase(Locale.ROOT));
  }

  /// The proxy for `http` or `https`.
  ///
  /// @throws IllegalArgumentException if its variable is malformed
  public Optional<Proxy> proxyOf(String scheme) {
    return variable(scheme + "_proxy").map(text -> parse(scheme + "_proxy", text));
  }

  /// Regular expressions for the hosts of `no_proxy`. Each entry also covers its subdomains.
  public Set<String> excludedHosts() {
    return Stream.of(variable("no_proxy").orElse("").toLowerCase(Locale.ROOT).split("[,\\s]+"))
        .map(entry -> entry.replaceFirst("^\\*?\\.", ""))
        .filter(entry -> entry.matches("[\\w.:*-]+"))
        .map(entry -> "(.+[.])?" + entry.replace(".", "[.]").replace("*", ".+"))
        .collect(Collectors.toSet());
  }

  private Optional<String> variable(String name) {
    return environment
        .apply(name)
        .or(() -> environment.apply(name.toUpperCase(Locale.ROOT)))
        .filter(text -> !text.isBlank());
  }

  /// The message omits the text, which may have a password.
  private static Proxy parse(String variable, String text) {
    try {
      var url = new URI(text.contains("://") ? text : "http://" + text).parseServerAuthority();
      var user = Objects.requireNonNullElse(url.getUserInfo(), "").split(":", 2);
      return new Proxy(
          new URI(url.getScheme(), null, url.getHost(), url.getPort(), null, null, null),
          user[0],
          user.length == 2 ? user[1] : "");
    } catch (URISyntaxException _) {
      throw new IllegalArgumentException(
          variable + " is not a URL; expected http://[USER:PASSWORD@]HOST:PORT");
    }
  }
}
