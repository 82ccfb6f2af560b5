// SPDX-License-Identifier: BSL-1.0
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryForever;

/** Contender SERVERS mutex|latch PATH: takes it, and holds it until it is interrupted. */
public class Contender {
  public static void main(String[] arguments) throws Exception {
    CuratorFramework client = CuratorFrameworkFactory.newClient(arguments[0], new RetryForever(100));
    client.start();
    Runtime.getRuntime().addShutdownHook(new Thread(client::close));
    if (arguments[1].equals("mutex")) {
      new InterProcessMutex(client, arguments[2]).acquire();
    } else {
      LeaderLatch latch = new LeaderLatch(client, arguments[2], "curator");
      latch.start();
      while (latch.getOurPath() == null) Thread.sleep(10);
      System.out.println("SEES " + latch.getLeader().getId());
      latch.await();
    }
    System.out.println("HOLDS");
    Thread.currentThread().join();
  }
}
