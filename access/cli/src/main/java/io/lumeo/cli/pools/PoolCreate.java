package io.lumeo.cli.pools;

import io.lumeo.block.TrustedFolder;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.Size;
import io.lumeo.pools.OpenPool;
import io.lumeo.pools.Serving;
import io.lumeo.storage.Words;
import io.lumeo.thin.Volumes;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/// `lumeo pool create`: makes the files of a pool.

@Command(
    name = "create",
    description = {
      "Files that do not exist are made; a file that holds a pool already is never overwritten."
    })
final class PoolCreate implements Callable<Integer> {
  private final PoolSession session;

  @Mixin private FileOptions.Changing change;

  @Mixin private PoolFormat options = new PoolFormat();

  PoolCreate(PoolSession session) {
    this.session = session;
    this.change = new FileOptions.Changing(session.variables());
  }

  @Override
  public Integer call() throws IOException {
    change.refuseCluster();
    var files = change.files();
    var format = options.format(files);
    var plan = new NewPool(files, format);
    plan.check();
    if (change.dryRun) {
      return session
          .printer(change)
          .would(plan.describe(change.toString()) + excess(format.metadataBytes()));
    }
    if (change.isDirectory()) {
      TrustedFolder.make(change.directory()).close();
    }
    try (var volumes = Volumes.create(files, format)) {
      var pool = new OpenPool(volumes, Serving.NOBODY).pool();
      session
          .printer(change)
          .done(
              "pool of %s in blocks of %s made in %s; serve it with %s or make a volume"
                      .formatted(
                          Size.human(pool.dataSizeBytes()),
                          Size.human(pool.dataBlockSizeBytes()),
                          change,
                          change.isDirectory()
                              ? "'lumeo up %s'".formatted(Words.quoted(change.toString()))
                              : "'lumeo up' and the same --meta and --data")
                  + " with 'lumeo volume create'"
                  + excess(format.metadataBytes()),
              pool);
    }
    return ExitCode.OK.code();
  }

  private static long usable(long metadataBytes) {
    return Math.min(metadataBytes, Volumes.maxMetadataBytes());
  }

  /// What to say when more metadata is asked for than the kernel's format can address.
  private static String excess(long metadataBytes) {
    return usable(metadataBytes) == metadataBytes
        ? ""
        : "; not %s: the format has no use for more than %s of it"
            .formatted(Size.human(metadataBytes), Size.human(Volumes.maxMetadataBytes()));
  }
}
