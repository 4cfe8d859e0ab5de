package io.lumeo.copies.objects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.lumeo.block.StorageException;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.Slow;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Compares the SFTP and REST stores with a map, on OpenSSH's and rclone's servers.
@Slow
class ServerObjectStoresTest {
  private static final String SFTP_SERVER = "/usr/lib/openssh/sftp-server";

  @TempDir Path directory;

  @SeededTest(seeds = 2)
  void sftpStoreBehavesLikeAMap(Random random) throws Exception {
    try (var store = sftp("a b", "exec " + SFTP_SERVER)) {
      compareWithMap(store, random);
      assertThat(store.freeBytes()).isPresent();
    }
    assertThat(directory.resolve("a b/tmp")).isEmptyDirectory();
  }

  @SeededTest(seeds = 2)
  void restStoreBehavesLikeAMap(Random random) throws Exception {
    var address = Pattern.compile("http://127[\\d.:]+");
    try (var server =
        ExternalTool.named("rclone")
            .start("--config=", "serve", "restic", "--addr=127.0.0.1:0", directory)) {
      server.await(() -> address.matcher(server.output()).find());
      var url = address.matcher(server.output()).results().findFirst().orElseThrow().group();
      try (var store = rest(url + "/repository")) {
        compareWithMap(store, random);
        assertThat(store.isAppendOnly()).isFalse();
      }
    }
  }

  @Test
  void sftpUploadContinuesAfterABrokenLink() throws Exception {
    var content = new byte[3 << 20];
    new Random(1).nextBytes(content);
    var flaky =
        "if mkdir %s/broken; then exec %s < <(stdbuf -o0 head -c 1000000); else exec %2$s; fi"
            .formatted(directory, SFTP_SERVER);
    try (var store = sftp("repository", flaky)) {
      assertThat(store.list("data/")).isEmpty();
      store.put("data/00/00", content);
      assertThat(store.get("data/00/00", content.length)).contains(content);
    }
  }

  @Test
  void sftpErrorsNameTheirCause() throws Exception {
    try (var store = sftp("unmounted/repository", "exec " + SFTP_SERVER)) {
      assertThatThrownBy(() -> store.put("config", new byte[1]))
          .hasMessageContaining("mount its disk");
    }
    try (var store = sftp("repository", "exec %s -R".formatted(SFTP_SERVER))) {
      assertThatThrownBy(() -> store.put("config", new byte[1]))
          .isInstanceOf(StorageException.Denied.class);
    }
    try (var store = sftp("repository", "echo Host key verification failed. >&2; exit 255")) {
      assertThatThrownBy(() -> store.list("keys/")).hasMessageContaining("Host key verification");
    }
  }

  @Test
  void restRetriesAFailingServerAndLimitsItsResponses() throws Exception {
    var requests = new AtomicInteger();
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.sendResponseHeaders(requests.incrementAndGet() == 2 ? 503 : 200, 0);
            exchange.getResponseBody().write(new byte[requests.get() < 4 ? 10 : 1 << 20]);
          }
        });
    server.start();
    try (var store = rest("http://127.0.0.1:" + server.getAddress().getPort())) {
      assertThat(store.get("config", 10)).isPresent();
      assertThat(store.get("config", 10)).isPresent();
      assertThat(requests).hasValue(3);
      assertThatThrownBy(() -> store.get("config", 10))
          .isInstanceOf(StorageException.Damaged.class);
    } finally {
      server.stop(0);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "sftp:nas:/srv/a b/,                 ,           nas, ,     /srv/a b",
    "sftp:ann@corp@nas:backups,          ann@corp,   nas, ,     backups",
    "sftp://ann@[::1]:2222//srv/a%20b,   ann,        ::1, 2222, /srv/a b",
    "sftp://nas/backups,                 ,           nas, ,     backups"
  })
  void sftpAddressesAreRestics(String text, String user, String host, String port, String path)
      throws Exception {
    assertThat(SftpUrl.parse(text)).isEqualTo(new SftpUrl(user, host, port, path));
  }

  private static void compareWithMap(ObjectStore store, Random random) throws Exception {
    var model = new TreeMap<String, byte[]>();
    for (int step = 0; step < 40; step++) {
      var directory = List.of("data/", "locks/", "damaged/").get(random.nextInt(3));
      var id = Integer.toString(random.nextInt(2)).repeat(64);
      var key = directory + (directory.equals("data/") ? id.substring(0, 2) + "/" : "") + id;
      if (random.nextInt(4) == 0) {
        store.delete(key);
        model.remove(key);
      } else if (random.nextBoolean()) {
        var content = new byte[random.nextInt(1 << random.nextInt(23))];
        random.nextBytes(content);
        store.put(key, content);
        model.put(key, content);
      }
      var expected = Optional.ofNullable(model.get(key));
      int size = expected.map(it -> it.length).orElse(0);
      int from = random.nextInt(size + 1);
      int length = 1 + random.nextInt(size + 1);
      assertThat(store.get(key, size).orElse(null)).isEqualTo(expected.orElse(null));
      assertThat(store.getRange(key, from, length).orElse(null))
          .isEqualTo(
              expected
                  .map(it -> Arrays.copyOfRange(it, from, Math.min(size, from + length)))
                  .orElse(null));
      assertThat(store.list(directory).stream().map(it -> it.key() + " " + it.sizeBytes()))
          .containsExactlyInAnyOrderElementsOf(
              model.entrySet().stream()
                  .filter(it -> it.getKey().startsWith(directory))
                  .map(it -> it.getKey() + " " + it.getValue().length)
                  .toList());
    }
  }

  private ObjectStore sftp(String path, String script) {
    return new SftpObjectStore(
        "sftp:host:" + path,
        directory.resolve(path).toString(),
        List.of("bash", "-c", script),
        RateLimiter.unlimited(),
        CacheDirectory.NONE,
        OutageWaiter.standard());
  }

  private ObjectStore rest(String url) throws StorageException {
    var cache = directory.resolve("cache").toString();
    return ObjectStores.open(
        "rest:" + url,
        name -> Optional.of(cache).filter(_ -> name.equals("LUMEO_CACHE_DIR")),
        RateLimiter.unlimited());
  }
}
