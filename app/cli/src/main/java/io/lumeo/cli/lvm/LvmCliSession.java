package io.lumeo.cli.lvm;

import io.lumeo.cli.CliChangeOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.service.ChangeSetResult;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.pool.VolumeGroupService;
import io.lumeo.service.volume.VolumeService;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.util.function.Function;

/// Runs the commands that only LVM has. An address means this host unless it or an option names
/// another system.
record LvmCliSession(CliSession session) {
  @FunctionalInterface
  interface ServiceCall<S> {
    ChangeSetResult on(S service, StorageAddress address) throws IOException;
  }

  int onGroup(
      CliChangeOptions options, StorageAddress address, ServiceCall<VolumeGroupService> call)
      throws IOException {
    return run(options, address, VolumeGroupService::new, call);
  }

  int onVolume(CliChangeOptions options, StorageAddress address, ServiceCall<VolumeService> call)
      throws IOException {
    return run(options, address, VolumeService::new, call);
  }

  /// Returns the exit code.
  <S> int run(
      CliChangeOptions options,
      StorageAddress address,
      Function<ServiceContext, S> service,
      ServiceCall<S> call)
      throws IOException {
    boolean isLocal = address.system().isEmpty() && !options.selector().selectsSystem();
    var resolved = isLocal ? new StorageAddress("local", address.path()) : address;
    return session.print(options, call.on(service.apply(session.context(options)), resolved));
  }
}
