package io.lumeo.commands;

/// Stops or kills a process.
interface Terminator {
  void terminate(ProcessHandle process);

  void kill(ProcessHandle process);

  Terminator BY_SIGNALS =
      new Terminator() {
        @Override
        public void terminate(ProcessHandle process) {
          process.destroy();
        }

        @Override
        public void kill(ProcessHandle process) {
          process.destroyForcibly();
        }
      };
}
