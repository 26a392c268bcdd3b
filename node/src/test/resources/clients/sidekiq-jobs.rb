# ruby sidekiq-jobs.rb PORT, or the ports of several Sentinels: one process adds jobs, and runs them. Those of the queue `kept` stay.
require 'sidekiq'
require 'sidekiq/fetch'
require 'sidekiq/launcher'
require 'sidekiq/worker'

Redis.silence_deprecations = true
$stdout.sync = true
sentinels = ARGV[0].split(',').map { |port| { host: '127.0.0.1', port: port.to_i } }
address = sentinels.one? ? { url: "redis://127.0.0.1:#{ARGV[0]}/4" } : { url: 'redis://mymaster/4', sentinels: sentinels }
Sidekiq.configure_client { |config| config.redis = address }
Sidekiq.configure_server { |config| config.redis = address }
Sidekiq.logger = Logger.new(nil)

RAN = Queue.new

class Job
  include Sidekiq::Worker
  sidekiq_options retry: 5

  def perform(number)
    RAN << number
  end
end

ended = false
Thread.new { $stdin.read; ended = true }
options = Sidekiq.options.merge(concurrency: 2, queues: %w[default low], timeout: 1, poll_interval_average: 1)
options[:fetch] = Sidekiq::BasicFetch.new(options)
launcher = Sidekiq::Launcher.new(options)
launcher.run
number = 0
done = 0
until ended
  begin
    number += 1
    Job.set(queue: 'kept').perform_async("job-#{done + 1}.")
    Job.perform_async(number)
    Job.set(queue: 'low').perform_async(-number)
    found = []
    finish = Process.clock_gettime(Process::CLOCK_MONOTONIC) + 20
    until ([number, -number] - found).empty?
      raise 'a job has not run' if Process.clock_gettime(Process::CLOCK_MONOTONIC) > finish
      RAN.empty? ? sleep(0.01) : found << RAN.pop
    end
    raise "a job has run twice: #{found}" if found.uniq != found
    done += 1
    puts 'done'
  rescue StandardError => error
    puts "error #{error.class}: #{error.message}"
    sleep 0.05
  end
end
exit!(0)
