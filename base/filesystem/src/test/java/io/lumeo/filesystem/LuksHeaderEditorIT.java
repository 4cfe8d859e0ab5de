package io.lumeo.filesystem;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.MemoryDevice;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Headers and keys, with the real `cryptsetup`.
class LuksHeaderEditorIT {
  @TempDir private Path scratch;
  private final MemoryDevice device = new MemoryDevice(8 << 20);
  private final LuksHeaderEditor editor = new LuksHeaderEditor(device, "v");
  private LuksKeyFile oldKey;
  private LuksKeyFile newKey;

  @BeforeEach
  void createKeys() throws IOException {
    oldKey = LuksKeyFile.open(Files.writeString(scratch.resolve("old"), "a".repeat(64) + "\n"));
    newKey = LuksKeyFile.open(Files.writeString(scratch.resolve("new"), "a".repeat(64)));
    device.write(0, MemorySegment.ofBuffer(LuksHeader.placeholder()));
  }

  @AfterEach
  void closeKeys() throws IOException {
    oldKey.close();
    newKey.close();
  }

  @Test
  void keyChangeCanBeRepeatedAfterAFailureOfAnyWrite() throws IOException {
    for (int writes = 0; writes < 4; writes++) {
      device.write(0, MemorySegment.ofBuffer(LuksHeader.placeholder()));
      editor.setFirstKey(oldKey);
      var failing = failingAfter(writes);
      assertThatThrownBy(() -> changeKey(failing)).hasMessage("interrupted");
      assertThat(opens(writes < 2 ? oldKey : newKey)).isTrue();

      changeKey(editor);
      assertThat(opens(newKey)).isTrue();
      assertThat(opens(oldKey)).isFalse();
    }
  }

  @Test
  void interruptedFirstKeyLeavesThePlaceholder() throws IOException {
    assertThatThrownBy(() -> failingAfter(1).setFirstKey(oldKey)).hasMessage("interrupted");
    editor.setFirstKey(newKey);
    assertThat(opens(newKey)).isTrue();
  }

  @Test
  void theOnlyKeyIsNeverLost() throws IOException {
    editor.setFirstKey(oldKey);
    assertThatThrownBy(() -> editor.setFirstKey(newKey)).hasMessageContaining("already has a key");
    assertThatThrownBy(() -> editor.addKey(oldKey, oldKey)).hasMessageContaining("the same");
    assertThatThrownBy(() -> editor.addKey(newKey, newKey)).hasMessageContaining("does not open");
    assertThatThrownBy(() -> editor.removeKey(oldKey, newKey))
        .hasMessageContaining("cryptsetup cannot");
    assertThat(opens(oldKey)).isTrue();
  }

  @Test
  void noHeaderIsWrittenOverData() throws IOException {
    device.write(device.sizeBytes() - 1, MemorySegment.ofArray(new byte[] {1}));
    assertThatThrownBy(() -> editor.setFirstKey(oldKey))
        .hasMessageContaining("written without encryption");
    device.write(0, MemorySegment.ofArray(new byte[512]));
    assertThatThrownBy(() -> editor.setFirstKey(oldKey)).hasMessageContaining("no LUKS1 header");
  }

  @Test
  void keysThatQemuWouldReadDifferentlyAreRejected() throws IOException {
    var file = scratch.resolve("key");
    assertThatThrownBy(() -> LuksKeyFile.open(file)).hasMessageContaining("missing");
    for (var bytes : List.of(new byte[] {'a', 0, 'b'}, new byte[] {'a', -1}, new byte[] {'\n'})) {
      try (var key = LuksKeyFile.open(Files.write(file, bytes))) {
        assertThatThrownBy(key::derivationOptions).hasMessageContaining("is not text");
      }
    }
    try (var passphrase = LuksKeyFile.open(Files.writeString(file, "grüne Wiese"))) {
      assertThat(passphrase.derivationOptions()).isEmpty();
    }
  }

  @Test
  void registryListsTheKeysThatStillExist() throws IOException {
    var registry = new LuksKeyRegistry(scratch.resolve("registry"));
    var header = new LuksHeader(LuksHeader.DEFAULT_BYTES, new UUID(1, 2));
    assertThat(registry.find(header)).isEmpty();
    for (var key : List.of(oldKey.name(), oldKey.name(), scratch.resolve("gone"))) {
      registry.remember(header, key);
    }
    assertThat(registry.find(header)).containsExactly(oldKey.name());
  }

  private void changeKey(LuksHeaderEditor on) throws IOException {
    on.addKey(oldKey, newKey);
    on.removeKey(oldKey, newKey);
  }

  private LuksHeaderEditor failingAfter(int writes) {
    var left = new AtomicInteger(writes);
    InvocationHandler handler =
        (_, method, arguments) -> {
          if (method.getName().equals("write") && left.getAndDecrement() == 0) {
            throw new IOException("interrupted");
          }
          return method.invoke(device, arguments);
        };
    return new LuksHeaderEditor(
        (BlockDevice)
            Proxy.newProxyInstance(
                BlockDevice.class.getClassLoader(), new Class<?>[] {BlockDevice.class}, handler),
        "v");
  }

  private boolean opens(LuksKeyFile key) throws IOException {
    var header = new byte[LuksHeader.DEFAULT_BYTES];
    device.read(0, MemorySegment.ofArray(header));
    var image = Files.write(scratch.resolve("image"), header);
    return new ExternalToolRunner()
            .run("cryptsetup-bin", Cryptsetup.testCommand(key.argument(), image.toString()))
            .exitCode()
        == 0;
  }
}
