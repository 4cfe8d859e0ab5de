package io.lumeo.nbd.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.MemoryDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.linux.PeerProcess.PeerCredentials;
import io.lumeo.nbd.NbdControlRequest;
import io.lumeo.nbd.NbdGrant;
import io.lumeo.nbd.TestExports;
import io.lumeo.nbd.client.NbdClient;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.reflect.Proxy;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the prefixes of export names, and the exports of other users.
class NbdClientExportsTest {
  @TempDir Path directory;

  @Test
  void trimZeroesOnlyWithThePrefix() throws IOException {
    var disk = new MemoryDevice(4096);
    disk.write(0, MemorySegment.ofArray(new byte[] {1, 1, 1}));
    var ignoringDiscards =
        (BlockDevice)
            Proxy.newProxyInstance(
                BlockDevice.class.getClassLoader(),
                new Class<?>[] {BlockDevice.class},
                (_, method, arguments) ->
                    method.getName().equals("discard") ? null : method.invoke(disk, arguments));
    var socket = UnixDomainSocketAddress.of(directory.resolve("nbd.sock"));
    var content = new byte[3];
    try (var _ =
            NbdServer.builder(TestExports.of("disk", ignoringDiscards))
                .listenShared(socket)
                .start();
        var plain = NbdClient.connect(socket, "disk");
        var zeroing = NbdClient.connect(socket, "trim-zeroes/reconnect/disk")) {
      plain.discard(0, 1);
      zeroing.discard(1, 1);
      plain.read(0, MemorySegment.ofArray(content));
    }
    assertThat(content).containsExactly(1, 0, 1);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "identify/disk",
        "attach/1:m:rw:one/reconnect/disk",
        "attached/1:m:rw:one/trim-zeroes/generation/0/reconnect/disk",
        "exclusive/7/generation/0/reconnect/disk",
        "shared/generation/0/disk"
      })
  void unknownPrefixOpensNoVolume(String name) throws IOException {
    try (var server = NbdServerFixture.ofMemory()) {
      assertThatThrownBy(() -> NbdClient.connect(server.server.addresses().getFirst(), name))
          .isInstanceOf(StorageException.NotFound.class);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"disk", "reconnect/disk", "shared/disk"})
  void exportNameInTheGuestXmlOfAnyReleaseOpens(String name) throws IOException {
    try (var server = NbdServerFixture.ofMemory();
        var client = NbdClient.connect(server.server.addresses().getFirst(), name)) {
      client.write(0, MemorySegment.ofArray(new byte[512]));
    }
  }

  @Test
  void anotherUserGetsNothingWithoutAGrant() throws IOException {
    try (var server = NbdServerFixture.ofMemory();
        var socket = SocketChannel.open()) {
      var exports = new NbdClientExports(server.server, socket, ownCredentials(), () -> {});
      assertThat(exports.list()).isEmpty();
      for (var name : List.of("disk", "reconnect/disk", "trim-zeroes/disk", "missing", "")) {

        assertThatThrownBy(() -> exports.open(name)).isInstanceOf(StorageException.Denied.class);
        assertThatThrownBy(() ->
                exports.execute(
                    new NbdControlRequest(NbdControlRequest.Operation.IDENTIFY, name, null)))
            .isInstanceOf(StorageException.NotFound.class)
            .hasMessageContaining("has no access");
      }
      assertThat(server.exports.openedCount()).isZero();
    }
  }

  @Test
  void groupGrantKeepsTheConnectionOfARevokedUser() throws IOException {
    var owner = Files.readAttributes(directory, PosixFileAttributes.class);
    var user = new NbdGrant("uuid", "disk", "user:" + owner.owner().getName(), "user", false, null);
    var group =
        new NbdGrant("uuid", "disk", "group:" + owner.group().getName(), "group", false, null);
    try (var server = NbdServerFixture.ofMemory();
        var socket = SocketChannel.open()) {
      server.exports.setGrants(user, group);
      var exports = new NbdClientExports(server.server, socket, ownCredentials(), () -> {});
      exports.open("disk").close();

      assertThat(exports.grant()).contains(user);
      assertThat(exports.isStillGranted(user, List.of(group))).isTrue();
      assertThat(exports.isStillGranted(user, List.of())).isFalse();
    }
  }

  private PeerCredentials ownCredentials() throws IOException {
    return new PeerCredentials(
        1,
        (int) Files.getAttribute(directory, "unix:uid"),
        (int) Files.getAttribute(directory, "unix:gid"));
  }
}
