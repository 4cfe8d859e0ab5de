package io.lumeo.host;

import io.lumeo.block.ReadOnlyDevice;
import io.lumeo.block.StorageException;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.filesystem.LuksHeader;
import io.lumeo.filesystem.LuksHeaderEditor;
import io.lumeo.filesystem.LuksKeyFile;
import io.lumeo.filesystem.LuksKeyRegistry;
import io.lumeo.host.kernel.ServerCalls;
import io.lumeo.nbd.client.NbdClient;
import java.io.Closeable;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/// The LUKS header and the key of an attachment. dm-crypt decrypts where it can, and otherwise the
/// [QemuProxy]. They read the key files. Callers hold the attachment's lock. See
/// `docs/design/encryption.md`.
public final class AttachmentEncryption {
  /// The node that shows the decrypted volume.
  static final String PLAINTEXT_NODE = "plaintext";

  private static final String CIPHERTEXT = "ciphertext";
  private static final String SECRET = "key";

  /// The result of [#unlock].
  public record Unlocked(String keyFile, int headerBytes) {}

  /// Work on a LUKS header.
  public interface HeaderFunction<T> {
    /// Reads or edits a LUKS header.
    T apply(LuksHeaderEditor editor) throws IOException;
  }

  /// The layer that decrypts.
  interface KeyConsumer {
    /// Starts to decrypt.
    ///
    /// @throws StorageException.Denied if the key is wrong
    void open(String keyFile) throws IOException;
  }

  private final QemuProxy proxy;
  private final Attachment attachment;

  AttachmentEncryption(QemuProxy proxy, Attachment attachment) {
    this.proxy = proxy;
    this.attachment = attachment;
  }

  /// Adds [#PLAINTEXT_NODE] above a node.
  void unlockInProxy(String node) throws IOException {
    if (Files.exists(keyCopy())) {
      addPlaintextNode(node, keyCopy().toString());
      return;
    }
    unlock(keyFile -> {
      try {
        addPlaintextNode(node, keyFile);
      } catch (StorageException.Unavailable rejected) {
        throw new StorageException.Denied(
            String.valueOf(rejected.getMessage()).replaceFirst("^[^:]*: ", ""));
      }
    });
  }

  /// Tries the known keys. A volume without a key gets the given one.
  void unlock(KeyConsumer layer) throws IOException {
    var decryption = Objects.requireNonNull(attachment.decryption());
    var given = Optional.ofNullable(decryption.keyFile()).map(Path::of);
    var header = withHeader(editor -> initialize(editor, given));
    var problem =
        "'%s' is encrypted, and this host knows no key file for it; mount it with --key-file FILE, or give its storage class a secret"
            .formatted(attachment.displayName());

    for (var path :
        given.isPresent() ? List.of(given.get()) : LuksKeyRegistry.SYSTEM.find(header)) {
      try (var key = LuksKeyFile.open(path)) {
        try {
          layer.open(key.argument());
        } catch (StorageException.Denied rejected) {
          problem =
              "the key in %s does not open '%s' (%s); check the file: a snapshot, backup or rollback needs the key that its volume had at the time"
                  .formatted(
                      decryption.isKeyTemporary() ? "the secret" : path,
                      attachment.displayName(),
                      HumanFormat.sanitize(String.valueOf(rejected.getMessage())));
          continue;
        }
        if (!decryption.isKeyTemporary()) {
          LuksKeyRegistry.SYSTEM.remember(header, path);
        }
        useKey(header, key);
        return;
      }
    }
    throw new StorageException.Denied(problem);
  }

  /// Records the key. A proxy that decrypts gets a copy, because it must be restarted without the
  /// original.
  public void useKey(LuksHeader header, LuksKeyFile key) throws IOException {
    var temporary = proxy.directory().resolve("unlocking");
    Files.write(temporary, Json.write(new Unlocked(key.name().toString(), header.sizeBytes())));
    Files.move(temporary, stateFile(), StandardCopyOption.ATOMIC_MOVE);
    if (proxy.decrypts(attachment)) {
      Files.copy(Path.of(key.argument()), temporary);
      Files.move(temporary, keyCopy(), StandardCopyOption.ATOMIC_MOVE);
    }
  }

  Unlocked unlocked() throws IOException {
    return JsonRecordMapper.fromStoredTree(
        Json.read(Files.readAllBytes(stateFile())), Unlocked.class);
  }

  /// Reaches the ciphertext through a second connection.
  <T> T withHeader(HeaderFunction<T> function) throws IOException {
    var export = attachment.source().localExport(attachment.serverUser(), true).orElse(null);
    if (export == null) {
      return withHeaderThroughProxy(function);
    }
    try (var client = ServerCalls.withTimeout(export::connect)) {
      var name = attachment.displayName();
      return function.apply(
          new LuksHeaderEditor(
              attachment.source().readOnly() ? new ReadOnlyDevice(client, name) : client, name));
    }
  }

  /// The proxy has the address, the credentials and the right to write.
  private <T> T withHeaderThroughProxy(HeaderFunction<T> function) throws IOException {
    try (var monitor = QemuMonitor.connect(proxy.monitor());
        Closeable _ = () -> disconnect(monitor)) {
      disconnect(monitor); // after a command that was killed
      monitor.execute("blockdev-add", attachment.source().companionBlockdev(CIPHERTEXT));
      monitor.execute(
          "block-export-add",
          Map.of(
              "type",
              "nbd",
              "id",
              CIPHERTEXT,
              "node-name",
              CIPHERTEXT,
              "writable",
              !attachment.source().readOnly()));
      try (var client = NbdClient.connect(UnixDomainSocketAddress.of(proxy.socket()), CIPHERTEXT)) {
        return function.apply(new LuksHeaderEditor(client, attachment.displayName()));
      }
    }
  }

  private static LuksHeader initialize(LuksHeaderEditor editor, Optional<Path> keyFile)
      throws IOException {
    if (editor.header().uuid() == null) {
      if (keyFile.isEmpty() || editor.device().isReadOnly()) {
        throw new StorageException.InvalidArgument(
            "'%s' is encrypted and has no key yet; mount it writable with --key-file FILE, or give its storage class a secret"
                .formatted(editor.name()));
      }
      try (var key = LuksKeyFile.open(keyFile.get())) {
        editor.setFirstKey(key);
      }
    }
    return editor.header();
  }

  private void addPlaintextNode(String node, String keyFile) throws IOException {
    Map<String, ?> luks = Map.of("driver", "luks", "file", node, "key-secret", SECRET);
    var options =
        new HashMap<String, Object>(
            Map.of(
                "driver",
                "raw",
                "node-name",
                PLAINTEXT_NODE,
                "file",
                luks,
                "discard",
                "unmap",
                "read-only",
                attachment.source().readOnly() && !attachment.hasOverlay()));
    var range = Objects.requireNonNull(attachment.decryption()).range();
    if (range != null) {
      options.putAll(Map.of("offset", range.offset(), "size", range.lengthBytes()));
    }
    try (var monitor = QemuMonitor.connect(proxy.monitor())) {
      monitor.execute("object-add", Map.of("qom-type", "secret", "id", SECRET, "file", keyFile));
      try (Closeable _ = () -> monitor.execute("object-del", Map.of("id", SECRET))) {
        monitor.execute("blockdev-add", options);
      }
    }
  }

  private static void disconnect(QemuMonitor monitor) throws IOException {
    if (lists(monitor, "query-block-exports")) {
      monitor.execute("block-export-del", Map.of("id", CIPHERTEXT, "mode", "hard"));
    }
    var retries = new RetryWindow(Duration.ofMinutes(1), Duration.ofMillis(5));
    while (lists(monitor, "query-block-exports")) {
      if (!retries.awaitNextAttempt()) {
        throw new StorageException.Busy(
            "a request for the LUKS header does not complete; check the volume's server");
      }
    }
    if (lists(monitor, "query-named-block-nodes")) {
      monitor.execute("blockdev-del", Map.of("node-name", CIPHERTEXT));
    }
  }

  private static boolean lists(QemuMonitor monitor, String query) throws IOException {
    return ((List<?>) monitor.execute(query, Map.of()))
        .stream().anyMatch(entry -> CIPHERTEXT.equals(Json.at(entry, "node-name")));
  }

  private Path keyCopy() {
    return proxy.directory().resolve(SECRET);
  }

  private Path stateFile() {
    return proxy.directory().resolve("unlocked");
  }
}
