package io.lumeo.cli.lvm;

import io.lumeo.cli.ChangeOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.service.ChangeReport;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.pool.VolumeGroupService;
import io.lumeo.service.volume.VolumeService;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.naming.Address;
import java.io.IOException;
import java.util.function.Function;

/// Runs the commands that only LVM has. An address means this host unless it or an option names
/// another system.
record LvmSession(CliSession session) {
  @FunctionalInterface
  interface Call<S> {
    ChangeReport on(S service, Address address) throws StorageFailure, IOException;
  }

  int onGroup(ChangeOptions options, Address address, Call<VolumeGroupService> call)
      throws StorageFailure, IOException {
    return run(options, address, VolumeGroupService::new, call);
  }

  int onVolume(ChangeOptions options, Address address, Call<VolumeService> call)
      throws StorageFailure, IOException {
    return run(options, address, VolumeService::new, call);
  }

  /// Returns the exit code.
  <S> int run(
      ChangeOptions options, Address address, Function<ServiceContext, S> service, Call<S> call)
      throws StorageFailure, IOException {
    boolean isLocal = address.system().isEmpty() && !options.selector().choosesSystem();
    var meant = isLocal ? new Address("local", address.path()) : address;
    return session.print(options, call.on(service.apply(session.context(options)), meant));
  }
}
