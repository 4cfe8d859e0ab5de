import java.security.cert.CertificateFactory;

/// Converts a bundle of PEM certificates to a Java trust store: `java TrustStore.java BUNDLE
/// STORE`.
void main(String[] arguments) throws Exception {
  var store = KeyStore.getInstance("JKS");
  store.load(null, null);
  try (var bundle = Files.newInputStream(Path.of(arguments[0]))) {
    for (var certificate : CertificateFactory.getInstance("X.509").generateCertificates(bundle)) {
      store.setCertificateEntry("ca-" + store.size(), certificate);
    }
  }
  try (var file = Files.newOutputStream(Path.of(arguments[1]))) {
    store.store(file, "changeit".toCharArray());
  }
}
