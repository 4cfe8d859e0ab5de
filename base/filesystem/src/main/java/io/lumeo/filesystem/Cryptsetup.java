package io.lumeo.filesystem;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Creates LUKS headers and changes their keys with `cryptsetup`, which needs no device mapper for
/// that. Devices and keys are paths on the host of `commands`.
///
/// @param name of the volume, for messages
public record Cryptsetup(CommandRunner commands, String device, String name) {
  public static final String PROGRAM = "cryptsetup";

  /// Its exit code if a key does not open the device.
  public static final int WRONG_KEY = 2;

  private static final Duration TIMEOUT = Duration.ofMinutes(10);
  private static final Pattern SLOT = Pattern.compile("Key slot (\\d+) unlocked");

  /// The command that writes a new header.
  ///
  /// @param type `luks1` or `luks2`
  public static List<String> formatCommand(String type, String keyFile, String device) {
    return List.of(
        PROGRAM, "luksFormat", "--type", type, "--batch-mode", "--key-file", keyFile, device);
  }

  /// The command that succeeds if a key opens a device.
  public static List<String> testCommand(String keyFile, String device) {
    return List.of(
        PROGRAM, "open", "--type", "luks", "--test-passphrase", "--key-file", keyFile, device);
  }

  /// Writes a LUKS1 header of [LuksHeader#DEFAULT_BYTES], with algorithms that QEMU supports.
  ///
  /// @param derivation options for the key derivation
  public void formatLuks1(String keyFile, List<String> derivation) throws IOException {
    var options = new ArrayList<>(derivation);
    options.addAll(
        List.of(
            "--cipher=aes-xts-plain64",
            "--key-size=512",
            "--hash=sha256",
            "--offset=" + LuksHeader.DEFAULT_BYTES / BlockDevice.SECTOR_BYTES));
    sync(keyFile);
    check(run(formatCommand("luks1", keyFile, device), options));
  }

  /// Adds a key, unless the device has it. This is the first half of a key change.
  ///
  /// @param derivation options for the key derivation
  /// @throws IOException if neither key opens the device, or they are the same
  public void addKey(String oldKey, String newKey, List<String> derivation) throws IOException {
    var oldSlot = slotOf(oldKey);
    var newSlot = slotOf(newKey);
    if (oldSlot.equals(newSlot)) {
      throw oldSlot.isEmpty()
          ? new StorageException.Denied(
              "the old key does not open '%s'; check the key file".formatted(name))
          : new StorageException.InvalidArgument(
              "the new key of '%s' is the same as the old one; choose another".formatted(name));
    }
    sync(newKey);
    if (newSlot.isEmpty()) {
      check(
          run(
              List.of(PROGRAM, "luksAddKey", "--batch-mode", "--key-file", oldKey, device, newKey),
              derivation));
    }
  }

  /// Removes a key from every slot that has it, provided that `newKey` opens another.
  ///
  /// @throws IOException if it does not, or `cryptsetup` fails
  public void removeKey(String oldKey, String newKey) throws IOException {
    for (var slot = slotOf(oldKey); slot.isPresent(); slot = slotOf(oldKey)) {
      check(
          run(
              List.of(PROGRAM, "luksKillSlot", "--key-file", newKey, device, slot.get()),
              List.of()));
    }
  }

  /// A key file that was just written would be empty after a power failure, and the volume lost.
  private void sync(String keyFile) throws IOException {
    check(run(List.of("sync", "--file-system", "--", keyFile), List.of()));
  }

  private Optional<String> slotOf(String keyFile) throws IOException {
    var result = run(testCommand(keyFile, device), List.of("--verbose"));
    if (result.exitCode() == WRONG_KEY) {
      return Optional.empty();
    }
    var slot = SLOT.matcher(result.stdout());
    if (!slot.find()) {
      throw failure(result);
    }
    return Optional.of(slot.group(1));
  }

  private void check(CommandResult result) throws StorageException {
    if (!result.succeeded()) {
      throw failure(result);
    }
  }

  private StorageException failure(CommandResult result) {
    return new StorageException.Unavailable(
        "cryptsetup cannot set the key of '%s': %s".formatted(name, result.errorLine()));
  }

  private CommandResult run(List<String> command, List<String> options) throws IOException {
    try {
      return commands.run(
          HostCommand.of(Stream.concat(command.stream(), options.stream()).toList())
              .withTimeout(TIMEOUT));
    } catch (HostCommandException e) {
      throw new StorageException.Unavailable(
          "cannot set the key of '%s': %s".formatted(name, e.getMessage()), e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    }
  }
}
