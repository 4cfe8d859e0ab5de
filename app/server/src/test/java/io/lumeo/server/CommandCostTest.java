package io.lumeo.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.service.client.OwnerAccessToken;
import io.lumeo.service.client.RunningServerInfo;
import io.lumeo.testing.RecordCopy;
import io.lumeo.testing.Slow;
import io.lumeo.thin.volume.ThinVolumeManager.SnapshotRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Counts the bytes that a server sends to real commands.
@Slow
class CommandCostTest {
  /// In each, `#` stands for the number of the round.
  private static final List<String> COMMANDS =
      List.of(
          "pool list",
          "pool show",
          "volume create v# 1M",
          "volume show v#",
          "volume resize v# 2M",
          "volume set v# --tag office",
          "volume set v# quota=1G",
          "volume get v#",
          "volume export v#",
          "snapshot create v# s#",
          "snapshot list v#",
          "snapshot show v#@latest",
          "snapshot hold v#@s#",
          "snapshot release v#@s#",
          "snapshot rollback v#@s# --yes",
          "volume clone v#@s# c#",
          "volume rename c# d#",
          "volume delete d#",
          "trash restore d#",
          "volume delete d# --now --yes",
          "snapshot delete v#@s#");

  @TempDir Path served;

  /// Leads commands to the proxy. The server would restore its own `server.json`.
  @TempDir Path directory;

  private ServerFixture server;
  private ServerSocket proxy;
  private final AtomicLong sentBytes = new AtomicLong();

  @BeforeEach
  void serveThroughProxy() throws IOException {
    server = new ServerFixture(served);
    proxy = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    int port = URI.create(server.origin()).getPort();
    Thread.ofPlatform().daemon().start(() -> accept(port));
    assertThat(run("pool create --data-size 16M").exitCode()).isZero();
    var configuration = new PoolDirectoryConfig(directory);
    configuration.read();
    Files.writeString(
        configuration.file(),
        "policies: [{id: all, volumes: [{name: '*'}], schedule: '@daily'}]\n",
        StandardOpenOption.APPEND);
    Files.copy(
        served.resolve("token"), directory.resolve("token"), StandardCopyOption.COPY_ATTRIBUTES);
    RecordCopy.of(RunningServerInfo.recorded(served).orElseThrow())
        .set(RunningServerInfo::restPort)
        .to(proxy.getLocalPort())
        .build()
        .write(directory);
  }

  @AfterEach
  void stop() throws IOException {
    proxy.close();
    server.close();
  }

  @Test
  void aCommandOnOneObjectReceivesNothingAboutTheSnapshotsOfOthers() throws IOException {
    var other = server.pool().createVolume("other", 1 << 20, Set.of(), null, null);
    var withNone = COMMANDS.stream().map(command -> bytesFor(command, 1)).toList();

    server
        .pool()
        .createSnapshots(
            IntStream.range(0, 100)
                .mapToObj(i -> new SnapshotRequest("old" + i, other.id(), Set.of()))
                .toList());

    long listing = bytesFor("snapshot list", 0);
    for (int i = 0; i < COMMANDS.size(); i++) {
      assertThat(bytesFor(COMMANDS.get(i), 2))
          .as(COMMANDS.get(i))
          .isPositive()
          .isLessThan(withNone.get(i) + listing / 10);
    }
  }

  @Test
  void anUnknownNameStillGetsASuggestion() throws IOException {
    server.pool().createVolume("photos", 1 << 20, Set.of(), null, null);

    assertThat(run("snapshot create photo").output()).contains("did you mean photos?");
  }

  private long bytesFor(String command, int round) {
    long before = sentBytes.get();
    var outcome = run(command.replace("#", Integer.toString(round)));
    assertThat(outcome.exitCode()).as("%s: %s", command, outcome.output()).isZero();
    return sentBytes.get() - before;
  }

  private LumeoProcess.Outcome run(String command) {
    return LumeoInProcess.run(command + " --dir DIR", directory);
  }

  private void accept(int serverPort) {
    try {
      while (true) {
        var client = proxy.accept();
        var upstream = new Socket(InetAddress.getLoopbackAddress(), serverPort);
        var connection = new Connection(client);
        Thread.ofPlatform().daemon().start(() -> copy(client, upstream, connection::request));
        Thread.ofPlatform().daemon().start(() -> copy(upstream, client, connection::response));
      }
    } catch (IOException _) {
      // The test has closed the proxy.
    }
  }

  /// A server's proof is valid only for its own connection, so the proxy makes another.
  private final class Connection {
    private static final Pattern CHALLENGE =
        Pattern.compile("(?i)" + OwnerAccessToken.CHALLENGE + ": (\\S+)");

    private final Socket client;
    private final OwnerAccessToken token;
    private volatile String proof = "";

    Connection(Socket client) throws IOException {
      this.client = client;
      this.token = OwnerAccessToken.readOrCreate(directory);
    }

    String request(String text) {
      var challenge = CHALLENGE.matcher(text);
      if (challenge.find()) {
        proof =
            token.proof(
                challenge.group(1),
                client.getRemoteSocketAddress(),
                client.getLocalSocketAddress());
      }
      return text;
    }

    String response(String text) {
      sentBytes.addAndGet(text.length());
      return text.replaceFirst("(?i)(?<=" + OwnerAccessToken.PROOF + ": )\\S+", proof);
    }
  }

  private static void copy(Socket from, Socket to, UnaryOperator<String> edit) {
    var buffer = new byte[1 << 16];
    try (from;
        to) {
      for (int count; (count = from.getInputStream().read(buffer)) > 0; ) {
        to.getOutputStream()
            .write(edit.apply(new String(buffer, 0, count, ISO_8859_1)).getBytes(ISO_8859_1));
      }
    } catch (IOException _) {
      // The other direction has closed both sockets.
    }
  }
}
