<?php

// A Symfony application from Debian's packages. `send` is its producer, and any other command goes to its console.
// sqs_frameworks.test.mjs describes the commands.

declare(strict_types=1);

use Symfony\Bundle\FrameworkBundle\Console\Application;
use Symfony\Bundle\FrameworkBundle\FrameworkBundle;
use Symfony\Component\Config\Loader\LoaderInterface;
use Symfony\Component\DependencyInjection\ContainerBuilder;
use Symfony\Component\HttpKernel\Kernel;
use Symfony\Component\Messenger\Stamp\DelayStamp;

require 'Symfony/Bundle/FrameworkBundle/autoload.php';
require 'Symfony/Component/Messenger/autoload.php';
require 'Symfony/Component/Messenger/Bridge/AmazonSqs/autoload.php';

final class Job
{
    public function __construct(public string $text)
    {
    }
}

final class JobHandler
{
    public function __invoke(Job $job): void
    {
        $request = ['method' => 'POST', 'header' => 'Content-Type: text/plain', 'content' => $job->text, 'timeout' => 600];
        if (@file_get_contents(getenv('HANDLER'), false, stream_context_create(['http' => $request])) === false) {
            throw new RuntimeException('the job failed');
        }
    }
}

final class Shop extends Kernel
{
    public function registerBundles(): iterable
    {
        return [new FrameworkBundle()];
    }

    public function registerContainerConfiguration(LoaderInterface $loader): void
    {
        $loader->load(__DIR__ . '/messenger.yaml');
        $loader->load(function (ContainerBuilder $container): void {
            $container->loadFromExtension('framework', ['secret' => 'none', 'messenger' => ['routing' => [Job::class => 'async']]]);
            $container->register(JobHandler::class, JobHandler::class)->addTag('messenger.message_handler');
            $container->setAlias('bus', 'messenger.default_bus')->setPublic(true);
        });
    }

    public function getProjectDir(): string
    {
        return __DIR__;
    }
}

$kernel = new Shop('prod', false);
if ($argv[1] !== 'send') {
    exit((new Application($kernel))->run());
}
$kernel->boot();
while ($job = json_decode((string) fgets(STDIN))) {
    $kernel->getContainer()->get('bus')->dispatch(new Job($job->text), $job->delay ? [new DelayStamp(1000 * $job->delay)] : []);
    echo "sent\n";
}
