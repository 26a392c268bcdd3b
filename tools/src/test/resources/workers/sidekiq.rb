# The worker and the producer of JobFramework.
require 'sidekiq'
Redis.silence_deprecations = true
require_relative 'settings'
Sidekiq.logger.level = Logger::WARN

class Job
  include Sidekiq::Worker

  def perform(number)
    sleep rand * 0.2
    File.write('finished', "#{number}\n", mode: 'a')
  end
end

unless Sidekiq.server?
  $stdout.sync = true
  $stdin.each_line do |line|
    Sidekiq::Client.push_bulk('class' => Job, 'args' => line.split.map { |number| [number] })
    puts line
  rescue Redis::BaseError => error
    warn error.inspect
    puts
  end
end
