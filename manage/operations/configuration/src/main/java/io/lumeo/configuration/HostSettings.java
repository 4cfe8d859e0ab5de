package io.lumeo.configuration;

import io.lumeo.storage.StorageDriver;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/// The settings of a managed storage system.
///
/// @param name what the other sections call it
public record HostSettings(String name, Location location) {

  /// What it is and how it is reached.
  ///
  /// Only the code that opens a system may tell the subtypes apart.
  public sealed interface Location {
    /// The value of `kind:` in the configuration, for display.
    String kind();

    /// Where it is, for display.
    String where();

    /// Equal for two locations of the same storage.
    default Object identity() {
      return where();
    }

    /// Whether it is what commands mean when no system is named.
    default boolean isDefault() {
      return false;
    }

    /// The folder by which commands can name it, if it has one.
    default Optional<Path> directory() {
      return Optional.empty();
    }
  }

  /// The volume groups of this machine.
  ///
  /// @param deadline how long one command may take
  /// @param sudo whether commands get root's rights through `sudo -n`
  public record LocalLvm(Duration deadline, boolean sudo) implements Location {
    /// As whoever runs Lumeo.
    public LocalLvm(Duration deadline) {
      this(deadline, false);
    }

    @Override
    public String kind() {
      return "lvm";
    }

    @Override
    public String where() {
      return "this machine";
    }

    @Override
    public boolean isDefault() {
      return true;
    }
  }

  /// The volume groups of a machine that `ssh` reaches.
  ///
  /// @param destination as one gives it to ssh; never begins with `-`
  /// @param deadline how long one command may take
  /// @param sudo whether commands get root's rights there through `sudo -n`
  public record RemoteLvm(String destination, Duration deadline, boolean sudo) implements Location {
    /// As whom `ssh` logs in.
    public RemoteLvm(String destination, Duration deadline) {
      this(destination, deadline, false);
    }

    @Override
    public String kind() {
      return "lvm";
    }

    @Override
    public String where() {
      return destination;
    }
  }

  /// A pool of Lumeo's own.
  ///
  /// @param folder where its files are
  public record LumeoPool(Path folder) implements Location {
    @Override
    public String kind() {
      return "pool";
    }

    @Override
    public String where() {
      return folder.toString();
    }

    @Override
    public Optional<Path> directory() {
      return Optional.of(folder);
    }
  }

  /// A system whose driver is a service provider.
  ///
  /// @param options the values of the driver's keys
  public record Provided(StorageDriver driver, Map<String, String> options) implements Location {
    @Override
    public String kind() {
      return driver.kind();
    }

    @Override
    public Object identity() {
      return this;
    }

    /// Not its options: only the driver knows which are confidential.
    @Override
    public String where() {
      return driver.kind();
    }
  }
}
