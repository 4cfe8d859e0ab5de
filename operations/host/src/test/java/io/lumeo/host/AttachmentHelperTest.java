package io.lumeo.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.host.AttachmentHelperProtocol.Operation;
import io.lumeo.host.AttachmentHelperProtocol.Request;
import io.lumeo.host.share.MountRequest;
import java.io.Closeable;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AttachmentHelperTest {
  private static final String USER = System.getProperty("user.name");

  private final BlockingQueue<String> calls = new LinkedBlockingQueue<>();

  @TempDir private Path directory;

  /// Has the attachments `own`, `foreign` and `ownerless`.
  private record FakeController(boolean isRoot, BlockingQueue<String> calls)
      implements AttachmentController {
    @Override
    public List<AttachmentStatus> list(Predicate<Attachment> selected) {
      return Stream.of(
              attachment("own", USER),
              attachment("foreign", "someone-else"),
              attachment("ownerless", null))
          .filter(selected)
          .map(it -> new AttachmentStatus(it, "/dev/nbd0", null, isRoot, null))
          .toList();
    }

    private static Attachment attachment(String id, String owner) {
      return new Attachment(
          id, id, null, null, owner, Attachment.Purpose.MOUNT, new VolumeSource("rbd:p/i", false));
    }

    @Override
    public Closeable freeze(String id) {
      calls.add("freeze " + id);
      return () -> calls.add("thaw " + id);
    }

    @Override
    public void grow(String id, long sizeBytes, boolean fileSystem) {
      calls.add("grow %s %d %b".formatted(id, sizeBytes, fileSystem));
    }

    @Override
    public void trim(String id) {
      calls.add("trim " + id);
    }
  }

  @Test
  void mountsOnlyForItsUsersAndFromTheirDirectories() throws IOException {
    var client = new AttachmentHelperClient(directory, client());
    var own = new MountRequest(MountRequest.Action.MOUNT, directory.toString(), "v", null, false);
    var relative = new MountRequest(MountRequest.Action.MOUNT, ".", "v", null, false);

    try (var _ = start()) {
      assertThatThrownBy(() -> client.mount(own)).hasMessageContaining("with sudo");
    }
    try (var _ = start(Files.getOwner(directory).getName())) {
      assertThatThrownBy(() -> client.mount(relative)).hasMessageContaining("their own pools");
      client.mount(own);
    }

    assertThat(calls).containsExactly("mount v");
  }

  private Path socket() {
    return directory.resolve("s.sock");
  }

  private AttachmentHelperServer start(String... administrators) throws IOException {
    return AttachmentHelperServer.start(
        socket(),
        new FakeController(true, calls),
        _ -> true,
        Set.of(administrators),
        request -> calls.add("mount " + request.volume()));
  }

  private AttachmentController client() {
    return new AttachmentHelperClient(
        directory, new FakeController(false, new LinkedBlockingQueue<>()));
  }

  private List<String> controllable() throws IOException {
    return client().list(_ -> true).stream()
        .filter(AttachmentStatus::controllable)
        .map(it -> it.attachment().id())
        .toList();
  }

  private SocketChannel send(Operation operation, String id) throws IOException {
    var channel = SocketChannel.open(UnixDomainSocketAddress.of(socket()));
    AttachmentHelperProtocol.write(channel, new Request(operation, id, 0));
    return channel;
  }

  @Test
  void userControlsTheAttachmentsOfItsOwnPool() throws IOException {
    assertThat(controllable()).isEmpty();
    try (var _ = start()) {
      assertThat(controllable()).containsExactly("own");
      try (var _ = client().freeze("own")) {
        calls.add("snapshot");
      }
      client().grow("own", 7, true);
      client().trim("own");
    }
    assertThat(calls)
        .containsExactly("freeze own", "snapshot", "thaw own", "grow own 7 true", "trim own");
    try (var _ = start(USER)) {
      assertThat(controllable()).containsExactly("own", "ownerless");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"foreign", "ownerless", "/", "../own"})
  void anythingElseIsRefused(String id) throws IOException {
    try (var _ = start()) {
      for (var operation : EnumSet.complementOf(EnumSet.of(Operation.LIST, Operation.MOUNT))) {
        try (var channel = send(operation, id)) {
          assertThatThrownBy(() -> AttachmentHelperProtocol.readReply(channel))
              .hasMessageContaining("not attached from a pool of this user");
        }
      }
    }
    assertThat(calls).isEmpty();
  }

  @Test
  void freezeEndsWithItsClientOrWithTheHelper() throws Exception {
    Closeable held;
    try (var _ = start()) {
      try (var _ = send(Operation.FREEZE, "own")) {
        assertThat(calls.take()).isEqualTo("freeze own");
      }
      assertThat(calls.take()).isEqualTo("thaw own");
      held = client().freeze("own");
    }

    assertThat(calls).containsExactly("freeze own", "thaw own");
    assertThatThrownBy(held::close).isInstanceOf(IOException.class);
  }
}
