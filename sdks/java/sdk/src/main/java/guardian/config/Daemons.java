package guardian.config;

/** Creates threads that keep no process alive, and that an interrupt ends. */
final class Daemons {
  interface Task {
    void run() throws InterruptedException;
  }

  private Daemons() {}

  static Thread create(String name, Task task) {
    Runnable body =
        () -> {
          try {
            task.run();
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        };
    var thread = new Thread(body, "guardian-" + name);
    thread.setDaemon(true);
    return thread;
  }
}
