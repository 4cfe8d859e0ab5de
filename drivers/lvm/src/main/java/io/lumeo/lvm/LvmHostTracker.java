package io.lumeo.lvm;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandRunner;
import io.lumeo.lvm.execution.HungCommandDetector;
import io.lumeo.lvm.inventory.LvmHostState;
import io.lumeo.lvm.inventory.LvmHostStateCache;
import io.lumeo.lvm.inventory.LvmStateReader;
import java.time.InstantSource;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Reads the LVM state of one host, and remembers the latest results for the callers that must not
/// wait for a new report. Thread-safe.
final class LvmHostTracker {
  private final HungCommandDetector commands;
  private final HostCommandRunner host;
  private final LvmStateReader reader;
  private final LvmHostStateCache stateCache;

  /// The most recently read state, used only for volume names.
  private volatile @Nullable LvmHostState lastState;

  /// The state of the last inventory or health check, with volume contents.
  private volatile @Nullable LvmHostState lastInventoryState;

  LvmHostTracker(CommandRunner commands, InstantSource clock) {
    this.commands = new HungCommandDetector(commands);
    this.host = new HostCommandRunner(this.commands);
    this.reader = new LvmStateReader(this.commands, clock);
    this.stateCache = new LvmHostStateCache(clock);
  }

  HungCommandDetector commands() {
    return commands;
  }

  HostCommandRunner host() {
    return host;
  }

  LvmStateReader reader() {
    return reader;
  }

  LvmHostStateCache stateCache() {
    return stateCache;
  }

  Optional<LvmHostState> lastState() {
    return Optional.ofNullable(lastState);
  }

  Optional<LvmHostState> lastInventoryState() {
    return Optional.ofNullable(lastInventoryState);
  }

  /// Returns the most recently read state, and reads one only if there is none.
  LvmHostState knownState() throws StorageException {
    var state = lastState;
    if (state == null) {
      state = reader.readOutline();
      lastState = state;
    }
    return state;
  }

  /// Reads the state without the contents of volumes.
  LvmHostState readOutline() throws StorageException {
    return readState(reader::readOutline);
  }

  /// Reads the state with the contents of volumes.
  LvmHostState read() throws StorageException {
    var state = readState(reader::read);
    lastInventoryState = state;
    return state;
  }

  /// Like [#read], with what only the health checks need.
  LvmHostState readInDetail() throws StorageException {
    var state = readState(reader::readInDetail);
    lastInventoryState = state;
    return state;
  }

  @FunctionalInterface
  private interface StateReader {
    LvmHostState read() throws StorageException;
  }

  private LvmHostState readState(StateReader reading) throws StorageException {
    var changes = stateCache.changeCount();
    var state = reading.read();
    stateCache.put(state, changes);
    lastState = state;
    commands.reset();
    return state;
  }
}
