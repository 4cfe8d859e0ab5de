package io.lumeo.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TlsCertificateFilesTest {
  @TempDir static Path directory;
  private static byte[] privateKey;

  @BeforeAll
  static void generate() throws Exception {
    var keytool = Path.of(System.getProperty("java.home"), "bin", "keytool").toString();
    var file = directory.resolve("keys.p12").toFile();
    var command = new ProcessBuilder(keytool, "-genkeypair", "-keystore", file.toString());
    command.command().addAll(List.of("-keyalg EC -dname CN=test -storepass secret".split(" ")));
    assertThat(command.start().waitFor()).isZero();
    var store = KeyStore.getInstance(file, "secret".toCharArray());
    privateKey = store.getKey("mykey", "secret".toCharArray()).getEncoded();
    Files.write(directory.resolve("chain"), store.getCertificate("mykey").getEncoded());
  }

  @Test
  void aMatchingKeyIsAccepted() throws Exception {
    assertThat(withKey(pem(privateKey)).read().enabled()).isTrue();
  }

  @Test
  void anotherKeyIsRefused() throws Exception {
    assertRefused(
        pem(KeyPairGenerator.getInstance("EC").generateKeyPair().getPrivate().getEncoded()));
  }

  @Test
  void aBinaryKeyIsRefused() {
    assertRefused(privateKey);
  }

  @Test
  void malformedBase64IsRefused() {
    assertRefused(pem("A"));
  }

  private static void assertRefused(byte[] key) {
    assertThatThrownBy(() -> withKey(key).read())
        .isInstanceOf(StorageException.InvalidArgument.class);
  }

  private static TlsCertificateFiles withKey(byte[] key) throws IOException {
    return new TlsCertificateFiles(
        directory.resolve("chain"), Files.write(directory.resolve("key"), key));
  }

  private static byte[] pem(byte[] key) {
    return pem(Base64.getEncoder().encodeToString(key));
  }

  private static byte[] pem(String base64) {
    return "-----BEGIN %1$s-----%2$s-----END %1$s-----"
        .formatted("PRIVATE KEY", base64)
        .getBytes(UTF_8);
  }
}
