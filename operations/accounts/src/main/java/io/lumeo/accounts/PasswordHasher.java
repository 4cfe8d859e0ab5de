package io.lumeo.accounts;

import com.password4j.BcryptFunction;
import com.password4j.Password;
import com.password4j.types.Bcrypt;
import io.lumeo.block.StorageException;
import io.lumeo.state.StateDatabaseException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Hashes and verifies passwords with bcrypt. It needs almost no memory and runs one hash at a
/// time, so login attempts can exhaust neither memory nor processors.
final class PasswordHasher {
  private static final int MIN_LENGTH = 10;
  private static final int DEFAULT_COST = 11;

  /// Bcrypt ignores the bytes beyond this.
  private static final int MAX_BYTES = 72;

  /// The length of the salt and digest that follow the cost.
  private static final int HASH_CHARACTERS = 53;

  private final BcryptFunction function;
  private final String dummyHash;

  /// @param cost the logarithm of the work for each
  PasswordHasher(int cost) {
    this.function = BcryptFunction.getInstance(Bcrypt.B, cost);
    // A dummy hash; computing a real one would add the time of a log-in to every start.
    this.dummyHash = "$2b$%02d$%s".formatted(cost, ".".repeat(HASH_CHARACTERS));
  }

  /// The cost that a setting names, within bcrypt's range.
  static int cost(@Nullable String setting) throws StateDatabaseException {
    if (setting == null) {
      return DEFAULT_COST;
    }
    if (!setting.matches("[4-9]|[12][0-9]|3[01]")) {
      throw new StateDatabaseException(
          "the Java option -Dlumeo.passwordCost is '%s'; set it to a number from 4 to 31"
              .formatted(setting));
    }
    return Integer.parseInt(setting);
  }

  /// Refuses a password that is too short, or too long for bcrypt.
  static void check(String password) throws StorageException {
    var length = password.codePointCount(0, password.length());
    if (length < MIN_LENGTH || password.getBytes(StandardCharsets.UTF_8).length > MAX_BYTES) {
      throw new StorageException.InvalidArgument(
          "a password must have at least %d characters and at most %d bytes"
              .formatted(MIN_LENGTH, MAX_BYTES));
    }
  }

  synchronized String hash(String password) {
    return onPlatformThread(() -> Password.hash(password).with(function).getResult());
  }

  /// Whether the password matches the hash. Takes as long without a hash, so that timing does not
  /// reveal which users exist.
  synchronized boolean matches(String password, @Nullable String hash) {
    var stored = hash == null ? dummyHash : hash;
    var isCorrect =
        !password.isEmpty() && onPlatformThread(() -> verifyWithPadding(password, stored));
    return isCorrect && hash != null;
  }

  /// An old, cheaper hash must take as long as the dummy hash. Each cost doubles the work, so one
  /// extra hash at each cost in between makes up the difference.
  private boolean verifyWithPadding(String password, String hash) {
    var own = BcryptFunction.getInstanceFromHash(hash);
    for (int cost = own.getLogarithmicRounds(); cost < function.getLogarithmicRounds(); cost++) {
      Password.hash(password).with(BcryptFunction.getInstance(Bcrypt.B, cost));
    }
    return Password.check(password, hash).with(own);
  }

  /// On a platform thread: a virtual one would keep its carrier from all other requests meanwhile.
  private static <T> T onPlatformThread(Supplier<T> work) {
    return CompletableFuture.supplyAsync(work, Thread.ofPlatform().daemon().name("bcrypt")::start)
        .join();
  }
}
